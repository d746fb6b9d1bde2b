using System.Text.Json;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Keeps the running request and the banned reads in the data directory, for the next start. A node works without these files, so a
/// failure to use them is only logged.
/// </summary>
internal sealed class HangFiles(string directory, IStateMachine machine, ILoggingAdapter log) : IDisposable
{
    private readonly string _runningFile = RunningFileIn(directory);
    private readonly string _bansFile = Path.GetFullPath(Path.Combine(directory, "banned-reads"));

    // Another build may have corrected the mistake.
    private readonly Guid _program = machine.GetType().Module.ModuleVersionId;
    private (IDisposable File, RunningRequest Running)? _mapped;

    public static string RunningFileIn(string directory) => Path.GetFullPath(Path.Combine(directory, "running"));

    /// <summary>What a process that has ended left in that file; null after a clean stop.</summary>
    public static RunningRequest? ReadRunning(string file) =>
        new FileInfo(file) is { Exists: true, Length: RunningRequest.Bytes or MappedFile.OwnBlocksLength }
            ? new RunningRequest(File.ReadAllBytes(file))
            : null;

    /// <summary>Reports how the last process ended, and makes a guard use the files. The node must have locked the directory.</summary>
    public void Attach(RequestGuard guard, OwnerNames names, TimeProvider time)
    {
        IReadOnlyList<SuspectRead> stored = [];
        Try(_bansFile, () => stored = LoadBans());
        var bans = guard.Bans = new ReadBans(stored, time, reads => Try(_bansFile, () => SaveBans(reads)));
        Try(_runningFile, () =>
        {
            if (ReadRunning(_runningFile) is { } last && last.Read(names) is { } mark)
            {
                log.Warning("the last process ended during {0}; if it hung or crashed, see {1}", mark, NamedRequest.Manual);
                if (mark.Request.IsRead && last.Program == _program)
                    bans.Add(mark);
            }

            var file = MappedFile.Create(_runningFile, MappedFile.OwnBlocksLength);
            _mapped = (file, guard.Running = new RunningRequest(file.Memory) { Program = _program });
        });
        foreach (var read in bans.Banned)
            log.Warning("{0} has hung or crashed this replica, which rejects it until {1:u}", read.Request, read.Until);
    }

    /// <summary>A request that still runs keeps its mark, and the memory to which it will write.</summary>
    public void Dispose()
    {
        if (_mapped is not (var file, { Stamp: 0 }))
            return;
        _mapped = null;
        file.Dispose();
        Try(_runningFile, () => File.Delete(_runningFile));
    }

    private List<SuspectRead> LoadBans() => !File.Exists(_bansFile) ? [] :
    [
        .. from line in File.ReadLines(_bansFile)
           let read = JsonSerializer.Deserialize<Line>(line, JsonSerializerOptions.Strict)
           where read?.Program == _program
           let request = new NamedRequest(read.Kind, read.Name, read.Member, new(read.Height))
           select new SuspectRead(request, read.Owner, read.Fingerprint, read.Arguments, read.Chances, read.Until),
    ];

    private void SaveBans(IReadOnlyList<SuspectRead> reads)
    {
        var lines = new List<byte>();
        foreach (var ((kind, name, member, height), owner, fingerprint, arguments, chances, until) in reads)
        {
            var line = new Line(kind, name, member, height.Number, owner, fingerprint, arguments, chances, until, _program);
            lines.AddRange([.. JsonSerializer.SerializeToUtf8Bytes(line), (byte)'\n']);
        }

        DurableFile.Create(_bansFile, [.. lines], overwrite: true);
    }

    private void Try(string file, Action use)
    {
        try
        {
            use();
        }
        catch (Exception problem) when (problem is JsonException || FileErrors.Is(problem))
        {
            log.Warning("cannot use {0}, so a read that stops this replica may do so again: {1}", file, PlainText.Of(problem.Message));
        }
    }

    private sealed record Line(
        CallKind Kind,
        string Name,
        string Member,
        long Height,
        string Owner,
        uint Fingerprint,
        string Arguments,
        int Chances,
        DateTimeOffset Until,
        Guid Program);
}

using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>
/// A text that records the effects of each command on a state machine. Each line has tab-separated fields: the command's position, the
/// command, the result, the result's digest, the first changed entries, and the digest of all changes.
/// </summary>
internal sealed class Transcript(TextWriter lines, IStateMachine machine) : IExecutionObserver
{
    public const string Start = "start";
    public const string Finish = "end";
    public const string Failure = "failure";
    public const string Cost = "cost";

    // The comparison counts the commands that were not understood. That result is so short that it is always described.
    private const int ShortResultBytes = 2;

    private readonly ArrayBufferWriter<byte> _command = new();
    private EntryDifference? _difference;

    // What is running, unless that is the command.
    private string? _step = "the start\tthe snapshot";
    private (long Height, int Position) _place;

    /// <summary>The height from which lines have their descriptions. Earlier ones have only the position and the digests.</summary>
    public long DescribesFrom { get; init; }

    private string Running => _step ?? $"block {_place.Height}, command {_place.Position}\t{Command}";

    private string Command => Explanations.OfCommand(machine, _command.WrittenSpan);

    /// <summary>The last line for a program that could not write it, because it did not return from a request.</summary>
    public static string FailureAt(RequestMark mark, string problem) =>
        $"{Failure}\t{mark.Request}\t{(mark.Arguments.Length > 0 ? mark.Arguments : "without arguments")}\t{problem}";

    /// <summary>Records the commands that a state of the machine executes from now on.</summary>
    public void Begin(ReplicatedState state)
    {
        state.Observer = this;
        _difference = machine is IStoredMachine stored ? new EntryDifference(stored.Store) : null;
        lines.WriteLine($"{Start}\t{state.Height.Number}");
    }

    public void End(Height height, Digest state) => lines.WriteLine($"{Finish}\t{height.Number}\t{state}");

    /// <summary>After <see cref="End"/>, begins the machine's later versions in the chain's typed format.</summary>
    public void BeginVersions(OfflineState offline, TimeProvider time)
    {
        if (machine is not IVersionedMachine versioned)
            return;
        _difference?.Detach();
        var state = offline.State;
        var context = state.Rules.ForCommand(block: default, state.Height, state.Last?.Time);
        while (context.Version < machine.LatestVersion)
        {
            context = context with { Version = context.Version + 1 };
            _step = $"after block {state.Height.Number}\tthe start of version {context.Version}";
            lines.WriteLine($"{Cost}\t{VersionCost.Measure(versioned, ref context, time, offline)}");
        }
    }

    /// <summary>Ends the transcript after a block that has produced something else than its stored checksum says.</summary>
    public void Differ(Height height) => lines.WriteLine(
        $"{Failure}\tblock {height.Number}\tcompared with its checksum\tit has other results or rows than on the replica. "
        + $"To compare only the programs, delete the folder {ChecksumFolder.FolderName} in the copy");

    public void Fail(Exception exception) =>
        lines.WriteLine($"{Failure}\t{Running}\t{PlainText.Of($"{exception.GetType().Name}: {exception.Message}")}");

    public void Begin(in CommandContext context, long sequence, ReadOnlySpan<byte> command)
    {
        (_step, _place) = (null, (context.Height.Number, context.Position));
        _command.ResetWrittenCount();
        _command.Write(command);
        if (context.Version > machine.LatestVersion)
            throw new NotSupportedException(
                $"it supports rules up to version {machine.LatestVersion}, but the block uses version {context.Version}");
    }

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) => Write(
        _place.Height >= DescribesFrom || result.Length <= ShortResultBytes ? Explanations.OfResult(machine, command, result) : "",
        Digest.Of(result));

    public void Skipped(in CommandContext context, ReadOnlySpan<byte> read) => Write("skipped", digest: null);

    private void Write(string answer, Digest? digest)
    {
        var isBrief = _place.Height < DescribesFrom;
        var (rows, changes) = _difference?.Take(showsOwn: machine is not IExplainedMachine, isBrief) ?? default;
        lines.WriteLine(isBrief
            ? $"block {_place.Height}, command {_place.Position}\t\t{answer}\t{digest}\t\t{changes}"
            : $"{Running}\t{answer}\t{digest}\t{rows}\t{changes}");
    }
}

using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>The copies that one command has opened or downloaded.</summary>
internal sealed class OpenCopies(ClientOptions options, CommandFiles files, CancellationToken cancellation) : IDisposable
{
    private readonly List<ChainCopy> _copies = [];
    private ScratchDirectory? _downloads;

    /// <summary>What the member holds against the other copies.</summary>
    public OwnKnowledge Own { get; set; } = new();

    public static Option<string[]> OwnOption() => NewOption.RepeatableText(
        "--own", "Only compares this copy of yours, and warns of what it has that would be lost; can be repeated", "SOURCE");

    /// <summary>Opens copies that are only compared. One that cannot be read does not stop the command.</summary>
    public void AddOwn(IEnumerable<string> paths)
    {
        foreach (var path in paths)
        {
            try
            {
                Own = Own with { Copies = [.. Own.Copies, ChainCopy.Open(path, options.Genesis.Trusting([]), files.Progress)] };
            }
            catch (StoreException problem)
            {
                Report([$"warning: your copy was not compared: {problem.Message}"]);
            }
        }
    }

    public async Task<ChainCopy> AddAsync(string source)
    {
        var path = Directory.Exists(source) ? source : await files.BackupAsync(source);
        _copies.Add(ChainCopy.Open(path, options.Genesis, files.Progress, files.Named(path)));
        return _copies[^1];
    }

    /// <summary>Takes a backup from each of these nodes. The epochs of the copies so far say where they are.</summary>
    public async Task DownloadAsync(
        IEnumerable<ReplicaId> nodes, Func<ClientOptions, CancellationToken, Task<(BackupKey, IDisposable)>> loadKey)
    {
        var guided = options with { KnownEpoch = ChainCopy.EpochsOf(options.Genesis, _copies).Latest };
        var (key, secret) = await loadKey(guided, cancellation);
        using var loaded = secret;
        foreach (var node in nodes)
        {
            var path = (_downloads ??= ScratchDirectory.Create()).PathOf($"{node}.backup");
            using var file = new NewFile(path);
            await new BackupWriter(guided, key, file.Stream)
            {
                From = node,
                AcceptsStale = true,
                Progress = (bytes, total) => files.Progress.Bytes($"received from {node}", bytes, total),
            }.WriteAsync(cancellation);
            file.Complete();
            _copies.Add(ChainCopy.Open(path, options.Genesis, files.Progress, $"{node}"));
        }
    }

    public RestorePlan Plan(RestoreOptions choices) => new(options.Genesis, _copies, choices with { Own = Own }, files.Progress);

    /// <summary>Returns a warning for each running observer that has more than these copies.</summary>
    public async Task<IEnumerable<string>> FindNewerObserversAsync(RestorePlan plan)
    {
        if (plan.Epochs.Latest.Observers.IsEmpty)
            return [];
        // No validator may be left to prove the epoch that lists the observers.
        var genesis = options.Genesis.Trusting(plan.Epochs.Since(Epoch.Genesis));
        var informed = options with { Genesis = genesis, KnownEpoch = plan.Epochs.Latest, AsksObservers = true };
        return RestoreChecks.NewerObservers(plan, await CurrentReplicas.AskAsync(informed, includeEvidence: false, cancellation));
    }

    /// <summary>Prints lines that may quote names which another member chose.</summary>
    public void Report(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            files.Report(Printable.Of(line));
    }

    public void Dispose()
    {
        foreach (var copy in _copies.Concat(Own.Copies))
            copy.Dispose();
        _downloads?.Dispose();
    }
}

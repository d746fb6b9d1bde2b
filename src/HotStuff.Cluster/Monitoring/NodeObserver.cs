using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Caches the node's status, so any number of callers cause only a few requests per second.</summary>
internal sealed class NodeObserver(IOperatedNode node, TimeProvider time)
{
    public const int NewestBlocks = 24;

    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task<NodeReport?>? _report;
    private long _reportAt;
    private IReadOnlyList<BlockDescription>? _blocks;
    private long _blocksAt;

    /// <summary>A recent report; null on timeout.</summary>
    public Task<NodeReport?> ReportAsync()
    {
        lock (_lock)
        {
            if (_report is null || time.GetElapsedTime(_reportAt) >= Fresh)
            {
                _reportAt = time.GetTimestamp();
                _report = AskAsync();
            }

            return _report;
        }
    }

    /// <summary>The newest blocks, highest first.</summary>
    public IReadOnlyList<BlockDescription> Blocks()
    {
        lock (_lock)
        {
            if (_blocks is null || time.GetElapsedTime(_blocksAt) >= Fresh)
            {
                _blocks = node.Blocks(NewestBlocks);
                _blocksAt = time.GetTimestamp();
            }

            return _blocks;
        }
    }

    /// <summary>The node's health, with the last findings about its own clients.</summary>
    public async Task<NodeHealth> LookAsync() =>
        NodeHealth.Of(node, node.ConsensusSystem.WhenTerminated.IsCompleted ? null : await ReportAsync());

    /// <summary>The same, but checks those clients first. That can take seconds, and would only confirm a problem of the replica.</summary>
    public async Task<NodeHealth> CheckAsync()
    {
        var health = await LookAsync();
        if (!health.IsWorking)
            return health;
        await node.OwnClients.CheckAsync();
        return NodeHealth.Of(node, health.Report);
    }

    private async Task<NodeReport?> AskAsync()
    {
        using var bound = new CancellationTokenSource(AnswerBound, time);
        try
        {
            return await node.ReportAsync(withDigest: false, bound.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}

/// <summary>Detects a stall: one batch stays pending between checks, and no command is committed. Thread-safe.</summary>
/// <remarks>
/// Empty blocks do not count as progress. Batches that arrive and expire do not count as a stall; otherwise a client could make replicas
/// report that they are not ready.
/// </remarks>
internal sealed class CommitWatch(TimeProvider time)
{
    /// <summary>Longer than it takes to reboot a leader's machine, or for replicas to agree on a view after a partition.</summary>
    public static readonly TimeSpan MinStall = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private (long Commands, BatchKey Oldest, long Since)? _waiting;

    /// <summary>
    /// The longest normal wait: twice the time for f + 1 views, that is, f unresponsive leaders in a row and the next leader.
    /// </summary>
    public static TimeSpan Bound(Committee committee, PacemakerSettings views)
    {
        var view = views.StartTimeout > views.BaseTimeout ? views.StartTimeout : views.BaseTimeout;
        var changes = 2 * (committee.MaxFaulty + 1) * view;
        return changes > MinStall ? changes : MinStall;
    }

    /// <summary>Records a sample; returns the stall's duration if it exceeds the bound.</summary>
    public TimeSpan? Look(long committedCommands, BatchKey? oldestPending, TimeSpan bound)
    {
        lock (_lock)
        {
            if (oldestPending is not { } oldest)
                _waiting = null;
            else if (_waiting?.Commands != committedCommands || _waiting.Value.Oldest != oldest)
                _waiting = (committedCommands, oldest, time.GetTimestamp());
            return _waiting is { } waiting && time.GetElapsedTime(waiting.Since) is var waited && waited > bound ? waited : null;
        }
    }
}

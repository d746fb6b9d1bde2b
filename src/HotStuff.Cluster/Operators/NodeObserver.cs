namespace HotStuff.Cluster;

/// <summary>Caches the node's status, so any number of callers cause only a few requests a second.</summary>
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

    public async Task<(NodeReport? Report, Readiness Readiness)> LookAsync()
    {
        if (node.ConsensusSystem.WhenTerminated.IsCompleted)
            return (null, new Readiness($"the node has ended"));
        var report = await ReportAsync();
        return (report, Readiness.Of(node, report));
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

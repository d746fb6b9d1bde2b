using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Executes committed blocks in order on the executor's thread. It pauses while the gateway has a backlog of results.</summary>
internal sealed class BlockQueue(ExecutorActor.Setup setup, ResultBacklog backlog, Action<Block> takeSnapshot)
{
    // Bytes of results after which a batch goes to the gateway.
    private const long LongResults = 1024 * 1024;

    private readonly Queue<Block> _blocks = new();

    public void Add(IEnumerable<Block> committed)
    {
        foreach (var block in committed)
            _blocks.Enqueue(block);
    }

    /// <summary>Drops the queued blocks when a snapshot covers them.</summary>
    public void Clear() => _blocks.Clear();

    public void Execute()
    {
        while (_blocks.Count > 0 && !backlog.IsFull)
            ExecuteBatch();
    }

    private void ExecuteBatch()
    {
        var (results, took, bytes) = (new List<SegmentResults>(), new List<TimeSpan>(), 0L);
        while (bytes < LongResults && _blocks.TryDequeue(out var block))
        {
            var started = setup.Traces is null ? 0 : TimeProvider.System.GetTimestamp();
            var executed = setup.State.Execute(block, took);
            setup.Traces?.Executed(block, TimeProvider.System.GetElapsedTime(started));
            results.AddRange(executed);
            bytes += executed.Sum(segment => (long)segment.Encoded.Length);
            if (setup.State.IsSnapshotDue)
                takeSnapshot(block);
        }

        setup.Height?.Value = setup.State.Height;
        if (results.Count == 0)
            return;
        setup.Gateway.Tell(new ExecutorActor.Executed(results) { Took = took });
        backlog.Add(setup.Gateway, bytes);
    }
}

/// <summary>
/// Backpressure from gateway to executor. Signing and sending long results is slower than execution, so they would fill the memory.
/// </summary>
internal sealed class ResultBacklog
{
    private const long MostBytes = 16 * 1024 * 1024;

    // Bytes between pings to the gateway. Its reply acknowledges all earlier results.
    private const long BytesToReceipt = MostBytes / 4;

    private long _bytes;
    private long _sinceReceipt;

    public bool IsFull => _bytes >= MostBytes;

    public void Add(IActorRef gateway, long bytes)
    {
        _bytes += bytes;
        _sinceReceipt += bytes;
        if (_sinceReceipt < BytesToReceipt)
            return;
        gateway.Tell(new Identify(_sinceReceipt));
        _sinceReceipt = 0;
    }

    public void Acknowledge(ActorIdentity receipt) => _bytes -= (long)receipt.MessageId;
}

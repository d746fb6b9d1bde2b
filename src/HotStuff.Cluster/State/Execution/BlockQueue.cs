using System.Collections.Immutable;
using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Executes committed blocks in order on the executor's thread. It pauses while the gateway or the disk is behind.</summary>
/// <remarks>
/// An executor that is slower than the other replicas would fill its memory with queued blocks. When it is far behind, it therefore reads
/// the blocks from the store, a few per actor run. <paramref name="scheduleRun"/> requests <see cref="Continue"/> through the executor's
/// mailbox, after a delay.
/// </remarks>
internal sealed class BlockQueue(ExecutorSetup setup, ResultBacklog backlog, Action<Block> takeSnapshot, Action<TimeSpan> scheduleRun)
{
    // Size in bytes at which the collected results are sent to the gateway.
    private const long LongResults = 1024 * 1024;

    private const int FarBehind = 128;
    private const int BlocksPerRun = 4;

    private readonly Queue<Block> _blocks = new();

    // Height of the last committed block that was not queued.
    private Height _skipped;
    private bool _isScheduled;
    private bool _isPaused;

    private Height Queued => new(setup.State.Height.Number + _blocks.Count);

    private bool IsFarBehind => setup.StoreKeepsBlocks && setup.Store.CommittedHeight.Number - setup.State.Height.Number > FarBehind;

    public void Add(ImmutableArray<Block> committed)
    {
        foreach (var block in committed)
        {
            // A closing block, like a checkpoint, may have been committed by descendants that this replica does not see.
            if (EpochChange.In(block) is not null)
                setup.State.UnbrokenFrom = Origin.MaxView;
            else if (block.View != block.Justify.View.Next || setup.State.UnbrokenFrom == Origin.MaxView)
                setup.State.UnbrokenFrom = block.View;
            // The block was replayed from the store, or a fetched snapshot covers it.
            if (block.Height <= Queued)
                continue;
            if (_skipped > Queued || IsFarBehind)
                _skipped = block.Height;
            else
                _blocks.Enqueue(block);
        }
    }

    /// <summary>Drops the queued blocks when a snapshot covers them.</summary>
    public void Clear()
    {
        _blocks.Clear();
        _skipped = Height.Genesis;
        setup.State.UnbrokenFrom = Origin.MaxView;
    }

    public void Execute()
    {
        while (_blocks.Count > 0 && !backlog.IsFull && !_isPaused)
            ExecuteBatch();
        if (_isScheduled || _skipped <= Queued || backlog.IsFull)
            return;
        _isScheduled = true;
        scheduleRun(TimeSpan.Zero);
    }

    public void Continue()
    {
        _isScheduled = false;
        _isPaused = false;
        while (_blocks.Count < BlocksPerRun && _skipped > Queued)
        {
            // A block is missing only if a fetched snapshot has replaced it, and the executor is about to be told so.
            if (setup.Store.FindCommitted(Queued.Next) is not { } next)
                return;
            _blocks.Enqueue(next);
        }

        Execute();
    }

    private bool TryPause()
    {
        var pause = setup.Backend.TakePause();
        if (pause == TimeSpan.Zero)
            return false;
        _isPaused = true;
        _isScheduled = true;
        scheduleRun(pause);
        return true;
    }

    private void ExecuteBatch()
    {
        var (results, bills, took, bytes) = (new List<BatchResults>(), new List<Bill>(), new List<TimeSpan>(), 0L);
        while (bytes < LongResults && _blocks.Count > 0 && !TryPause())
        {
            var block = _blocks.Dequeue();
            var started = setup.Traces is null ? 0 : setup.Time.GetTimestamp();
            var executed = setup.Execute(block, took);
            setup.Traces?.Executed(block, setup.Time.GetElapsedTime(started));
            results.AddRange(executed);
            foreach (var (index, (batch, result, time)) in block.Batches.Zip(executed, took).Index())
            {
                var isReplay = result.Execution?.Height < block.Height;
                bills.Add(new Bill(Price.Of(batch), time.TotalSeconds + Price.Of(result), setup.State.OwnerOf(batch.Client), isReplay)
                {
                    HistoryPayer = setup.State.HistoryPayerOf(index),
                });
                if (bills[^1].HistoryPayer is null)
                    setup.Counters.Unpaid(block.Proposer, batch.Encoded.Length);
            }

            took.Clear();
            bytes += executed.Sum(batch => (long)batch.Encoded.Length + (batch.MarkedBatch?.Encoded.Length ?? 0));
            if (setup.State.IsSnapshotDue)
                takeSnapshot(block);
            setup.Backend.AfterBlock(block);
        }

        setup.Publish();
        if (results.Count == 0)
            return;
        setup.Gateway.Tell(new BatchesExecuted(results) { Bills = bills });
        backlog.Add(setup.Gateway, bytes);
    }
}

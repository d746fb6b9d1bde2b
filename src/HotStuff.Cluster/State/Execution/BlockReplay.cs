using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Executes stored blocks again, on the executor's thread. It logs its progress, and ends early if the node stops.</summary>
internal sealed class BlockReplay(ExecutorSetup setup, ILoggingAdapter log)
{
    /// <summary>For how long a new build is checked. Only time bounds that, because a command may cost anything.</summary>
    public static readonly TimeSpan CheckTime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);

    private Height Reached => setup.State.Height;

    /// <summary>Returns whether the state has reached the height.</summary>
    public bool TryRun(Height committed)
    {
        var restored = Reached;
        Run(committed, mayRun: _ => true);
        if (Reached >= committed && committed > Height.Genesis)
            log.Info("restored the state at height {0} and executed {1} blocks again", restored.Number, Reached.Number - restored.Number);
        return Reached >= committed;
    }

    /// <summary>Holds a new build against the checksums of the blocks up to the saved state.</summary>
    /// <param name="saved">The height of that state.</param>
    /// <param name="checksums">The stored checksums.</param>
    /// <param name="started">The timestamp at which the restore of the snapshot began.</param>
    /// <exception cref="Storage.StoreException">A block has other results.</exception>
    public void Check(Height saved, StoredChecksums checksums, long started)
    {
        var first = Reached.Next.Number;
        log.Info("this is a new build: checking it against blocks {0} to {1}, for up to a minute", first, saved.Number);
        // After a block that nothing checks, a difference would prove nothing.
        Run(saved, mayRun: block => checksums.Has(block) && setup.Time.GetElapsedTime(started) < CheckTime);
        if (Reached < saved)
            log.Info("blocks {0} to {1} stay unchecked, and keep their saved results", Reached.Next.Number, saved.Number);
    }

    private void Run(Height last, Func<Block, bool> mayRun)
    {
        var reportedAt = setup.Time.GetTimestamp();
        while (Reached < last && !setup.IsStopping() && setup.Store.FindCommitted(Reached.Next) is { } next && mayRun(next))
        {
            setup.Execute(next, took: null);
            if (setup.State.IsSnapshotDue)
                setup.State.MarkSnapshot();
            setup.Backend.AfterBlock(next);
            if (setup.Time.GetElapsedTime(reportedAt) < ReportInterval)
                continue;
            reportedAt = setup.Time.GetTimestamp();
            log.Info("executing stored blocks again: at {0} of {1}", Reached.Number, last.Number);
        }
    }
}

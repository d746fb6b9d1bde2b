using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>
/// Rebuilds the state from a snapshot and later blocks, on the executor's thread. If the store lacks them, it fetches a snapshot from
/// peers. Consensus continues meanwhile, and committed blocks wait in the store.
/// </summary>
internal sealed class StateRecovery(ExecutorSetup setup, ILoggingAdapter log)
{
    /// <summary>Retry interval for requesting a snapshot. A retry does not start a second fetch while one is running.</summary>
    public static readonly TimeSpan Repetition = TimeSpan.FromSeconds(2);

    // The checkpoint that has shown the state to be wrong. From an earlier one, the replica would diverge again.
    private Height _needed;

    /// <summary>Whether the state is missing. Nothing can be executed then.</summary>
    public bool IsMissing { get => setup.Height.IsStateMissing; private set => setup.Height.IsStateMissing = value; }

    /// <summary>Restores the state at start-up from its database or the newest snapshot, then replays the blocks up to a height.</summary>
    /// <exception cref="StoreException">The state is missing and there are no peers, or the replay differs.</exception>
    public void Start(Height committed)
    {
        var stored = setup.Checksums.Stored;
        // A new build would otherwise be checked only by the replay after some later crash, when the old one may be gone.
        if (setup.Unnamed is null)
            setup.Backend.Start(committed, replays: stored?.Build is { } previous && previous != setup.Build);
        if (!TryReplay(committed))
            MarkMissing();
        stored?.Build = setup.Build;
        setup.Unnamed?.Conclude(setup.Backend, stored, log);
    }

    /// <summary>Restores the state from a fetched snapshot.</summary>
    /// <param name="root">The snapshot's last block.</param>
    public void Restore(Block root)
    {
        if (TryRestore(root))
            IsMissing = false;
        else
            MarkMissing();
    }

    /// <summary>Restores a missing state from a fetched snapshot, and executes the blocks committed since.</summary>
    public void RestoreMissing(Block root, IActorRef sync)
    {
        // Consensus has not seen this snapshot. It may be of a history that a salvage has given up.
        if (setup.Store.FindCommitted(root.Height) is { } own && own.Id != root.Id)
            sync.Tell(new SyncInput.SnapshotRejected(root.Id));
        else
            IsMissing = !(TryRestore(root) && TryReplay(setup.Store.CommittedHeight));
    }

    /// <summary>Gives up a state that differs from a certified checkpoint.</summary>
    public void Discard(CheckpointCertificate certified)
    {
        (IsMissing, _needed) = (true, certified?.Height ?? Height.Genesis);
        setup.Counters.DiscardedState();
    }

    /// <summary>Requests a snapshot from peers; the reply is <see cref="ReplicaEvent.CheckpointFetched"/>.</summary>
    public void RequestSnapshot(IActorRef sync) => sync.Tell(new SyncActor.FetchState(_needed));

    private bool TryReplay(Height committed)
    {
        var restored = setup.State.Height;
        while (setup.State.Height < committed)
        {
            if (setup.Store.FindCommitted(setup.State.Height.Next) is not { } next)
                return false;
            setup.Execute(next, took: null);
            if (setup.State.IsSnapshotDue)
                setup.State.MarkSnapshot();
            setup.Backend.AfterBlock(next);
        }

        if (committed > Height.Genesis)
        {
            var executed = setup.State.Height.Number - restored.Number;
            log.Info("restored the state at height {0} and executed {1} blocks again", restored.Number, executed);
        }

        return true;
    }

    private void MarkMissing()
    {
        if (!setup.HasPeers)
        {
            throw new StoreException(
                "the data directory has neither a snapshot nor all committed blocks, and there is no other replica to fetch them from: "
                + (setup.Backend.Damage is { } damage ? $"{damage}; " : "")
                + "check the disk, and restore the directory from a backup");
        }

        if (IsMissing)
            return;
        IsMissing = true;
        log.Warning("the state cannot be restored from the data directory: fetching it from the others. Check the disk");
    }

    private bool TryRestore(Block root)
    {
        var fetched = setup.Store.Snapshots.All.FirstOrDefault(snapshot => snapshot.Manifest.Block == root.Id);
        if (fetched is null || !setup.Backend.TryRestore(fetched.Manifest))
            return false;
        _needed = Height.Genesis;
        setup.Checksums.Reset();
        return true;
    }
}

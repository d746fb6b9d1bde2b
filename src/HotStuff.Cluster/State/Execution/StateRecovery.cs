using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.StateMachine;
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

    private readonly BlockReplay _replay = new(setup, log);

    // The checkpoint that has shown the state to be wrong. From an earlier one, the replica would diverge again.
    private Height _needed;

    /// <summary>Whether the state is missing. Nothing can be executed then.</summary>
    public bool IsMissing { get => setup.Height.IsStateMissing; private set => setup.Height.IsStateMissing = value; }

    /// <summary>Restores the state at start-up from its database or the newest snapshot, then replays the blocks up to a height.</summary>
    /// <returns>False if the node has begun to stop, so that the state may be incomplete.</returns>
    /// <exception cref="StoreException">The state is missing and there are no peers, or the replay differs.</exception>
    /// <exception cref="ContractException">This program would misread the state.</exception>
    public bool TryStart(Height committed)
    {
        var (stored, started) = (setup.Checksums.Stored, setup.Time.GetTimestamp());
        var previous = stored?.Build;
        var isNewBuild = previous?.Split('\n', 2)[0] != setup.Build;
        // Unlike the state's own contract, that of the last build covers every typed format, and a replay from block 1.
        if (isNewBuild && previous is not null && committed > Height.Genesis && setup.Store.FindCommitted(committed) is { } last)
            Refuse(setup.State.Stored?.WhyMisread(previous, setup.State.VersionIn(last.Epoch)));
        // A new build would otherwise be checked only by the replay after some later crash, when the old one may be gone.
        if (setup.Unnamed is null)
            setup.Backend.Start(committed, isNewBuild && stored is not null ? saved => _replay.Check(saved, stored, started) : null);
        if (isNewBuild && previous is not "")
            Refuse(setup.State.Stored?.FindMisreadEntries());
        var isComplete = _replay.TryRun(committed);
        if (setup.IsStopping())
            return false;
        if (!isComplete)
            MarkMissing();
        if (isNewBuild)
            stored?.Build = $"{setup.Build}\n{setup.State.Stored?.DescribeContract()}";
        setup.Unnamed?.Conclude(setup.Backend, stored, log);
        return true;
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
            IsMissing = !(TryRestore(root) && _replay.TryRun(setup.Store.CommittedHeight));
    }

    /// <summary>Gives up a state that differs from a certified checkpoint.</summary>
    public void Discard(CheckpointCertificate certified)
    {
        (IsMissing, _needed) = (true, certified?.Height ?? Height.Genesis);
        setup.Counters.DiscardedState();
    }

    /// <summary>Requests a snapshot from peers; the reply is <see cref="ReplicaEvent.CheckpointFetched"/>.</summary>
    public void RequestSnapshot(IActorRef sync) => sync.Tell(new SyncActor.FetchState(_needed));

    private static void Refuse(string? problem)
    {
        if (problem is not null)
            throw new ContractException($"{problem}. If an earlier program was the wrong one, empty the data directory's file 'build'");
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
        try
        {
            if (fetched is null || !setup.Backend.TryRestore(fetched.Manifest))
                return false;
        }
        catch (ContractException)
        {
            // The chain has shown this build to be wrong, so the next one need not be like it.
            setup.Checksums.Stored?.Build = "";
            throw;
        }

        _needed = Height.Genesis;
        setup.Checksums.Reset();
        return true;
    }
}

namespace HotStuff.Consensus;

/// <summary>Moves the root of the tree, and tells everything that waits for a commit.</summary>
internal sealed class Committer(
    Pacemaker pacemaker, BlockTree tree, CommandPool pool, MissingBlocks missing, EpochEnding ending, Outbox outbox)
{
    /// <summary>Commits a block and its ancestors, stopping at a closing block (paper: onCommit).</summary>
    public void Commit(Block newest, QuorumCertificate? certificate = null)
    {
        if (newest.Height <= tree.Root.Height || (tree.IsEpochClosed && tree.IsClosed(newest)))
            return;
        // Commands were committed above the closing block, so a quorum without support for epochs has ignored the change. Drop it.
        if (tree.IsEpochClosed)
            pool.Change.Drop();
        if (tree.IsClosed(newest))
            newest = tree.Uncommitted(newest).First(block => EpochChange.In(block) is not null);
        var committed = tree.Commit(newest);
        foreach (var block in committed)
            pool.OnCommitted(block);

        if (!committed.IsEmpty)
        {
            var own = certificate?.Block == committed[^1].Id ? certificate : null;
            outbox.Add(new Effect.Commit(committed) { Certificate = own, Cause = certificate });
            pacemaker.Committed(committed.Length);
            missing.Prune();
            ending.BroadcastShare();
        }
    }

    /// <summary>Commits a block without a QC, if peers have executed it as the epoch's last.</summary>
    public void CommitIfClosing(Block block)
    {
        if (ending.IsExecutedByPeers(block))
            Commit(block);
    }

    /// <summary>
    /// Restarts the tree at a checkpoint; older blocks may be pruned everywhere. The safety record does not depend on commits and stays.
    /// </summary>
    public void Restart(Block root)
    {
        tree.Restart(root);
        pool.OnSnapshot();
        outbox.Add(new Effect.Restart(root));
        pacemaker.Committed(1);
        ending.BroadcastShare();
    }
}

namespace HotStuff.Consensus;

/// <summary>Knows who leads the current view and the next one, and whether they are connected.</summary>
internal sealed class Leadership(ProtocolSetup setup, SafetyRules safety, Pacemaker pacemaker, BlockTree tree)
{
    private readonly HashSet<ReplicaId> _disconnected = [];

    // Last block proposed or received in its own view; possibly not in the tree.
    private Block? _lastSeen;

    /// <summary>
    /// Current leader. While the block of the QC that opened the view is missing, this is a guess that is good enough for forwarding.
    /// </summary>
    public ReplicaId Leader =>
        !IsTakeover && setup.Rules.EndsView(safety.HighQc) && safety.HighQc.View.Next == pacemaker.View
        && LeaderAfter(safety.HighQc) is { } leader
            ? leader
            : setup.Leaders.LeaderAfterTimeout(pacemaker.View);

    /// <summary>Whether a TC gave this view to the deputy.</summary>
    public bool IsTakeover => setup.Leaders.AllowsTakeover && safety.HighTc?.View.Next == pacemaker.View;

    /// <summary>The current view's block, once it is in the tree.</summary>
    public Block? CurrentBlock => _lastSeen is { } seen && seen.View == pacemaker.View && tree.Find(seen.Id) is not null ? seen : null;

    /// <inheritdoc cref="Replica.NextProposer"/>
    public ReplicaId NextProposer => CurrentBlock is { } block ? setup.Leaders.LeaderAfter(block) : Leader;

    // Whether the view gets the short timeout. The leader counts even after it has proposed, since its block may have reached only some
    // replicas. If a deputy can take over, the next leader also counts once it collects the votes.
    public bool IsLeaderDisconnected =>
        _disconnected.Count > 0 && (IsDisconnected(Leader) || (setup.Leaders.AllowsTakeover && IsDisconnected(NextProposer)));

    public bool IsQuorumConnected => setup.Committee.Size - _disconnected.Count >= setup.Committee.Quorum;

    /// <summary>The regular leader of the view that a QC opens; null while the certified block is missing.</summary>
    public ReplicaId? LeaderAfter(QuorumCertificate certificate) =>
        tree.Find(certificate.Block) is { } block ? setup.Leaders.LeaderAfter(block) : null;

    public void NoteSeen(Block block) => _lastSeen = block;

    public bool IsDisconnected(ReplicaId peer) => _disconnected.Contains(peer);

    /// <summary>Shortens a validator's views; false if nothing changes. The suspicion is local: only a quorum ends a view.</summary>
    public bool NoteDisconnected(ReplicaId peer)
    {
        if (!setup.Committee.Contains(peer) || !_disconnected.Add(peer))
            return false;
        pacemaker.TolerateLost(_disconnected.Count);
        return true;
    }

    public void NoteConnected(ReplicaId peer)
    {
        _disconnected.Remove(peer);
        pacemaker.TolerateLost(_disconnected.Count);
    }
}

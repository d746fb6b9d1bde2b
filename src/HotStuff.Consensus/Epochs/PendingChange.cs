namespace HotStuff.Consensus;

/// <summary>The epoch change that waits for a block.</summary>
internal sealed class PendingChange(ProtocolSetup setup, BlockTree tree, Leadership leadership, Forwarding forwarding, SalvageRules salvage)
{
    // Whether the change was submitted locally.
    private bool _isOwn;
    private SentCopies _copies = new();

    public CommandSegment? Batch { get; private set; }

    public bool IsPending => Batch is not null;

    /// <summary>
    /// Makes a change pending; false if it is rejected. One pending change suffices, since its commit invalidates all others. Only a later
    /// salvage replaces the pending change, which may be stuck.
    /// </summary>
    public bool Take(CommandSegment change, bool isForwarded)
    {
        // The change may have been verified in another epoch.
        if (tree.IsEpochClosed || EpochChange.NextOf(change) != setup.Committee.Epoch.Next)
            return false;
        var decision = EpochChange.SalvageOf(change);
        if (Batch is not null && Batch.BodyDigest != change.BodyDigest && (decision is null || decision.View <= salvage.Decision?.View))
            return false;
        if (Batch?.BodyDigest == change.BodyDigest && (isForwarded || _isOwn))
            return true;
        if (decision is not null && !salvage.MayFollow(decision))
            return false;
        (Batch, _isOwn, salvage.Views.Decision) = (change, !isForwarded, decision);
        _copies = new();
        Forward();
        return true;
    }

    /// <summary>
    /// Forwards the pending epoch change, so that peers start their view timers. A change with a salvage decision is broadcast by every
    /// replica, because it makes this replica skip views that its peers may still be in.
    /// </summary>
    public void Forward()
    {
        if (Batch is not { } change || tree.IsEpochClosed)
            return;
        if (_isOwn || salvage.Decision is not null)
        {
            foreach (var peer in setup.Peers)
                forwarding.ForwardChange(peer, change, _copies);
        }
        else if (leadership.NextProposer != setup.Self)
        {
            forwarding.ForwardChange(leadership.NextProposer, change, _copies);
        }

        forwarding.EnsureTimer();
    }

    public void Drop() => Batch = null;
}

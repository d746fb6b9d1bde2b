namespace HotStuff.Consensus;

/// <content>The end of an epoch (docs/internals/recovery-and-epochs.md, "Epochs").</content>
public sealed partial class Replica
{
    /// <summary>Whether the replica may sign. Non-validators only follow the state.</summary>
    internal bool IsValidator => _committee.Contains(_self);

    /// <summary>Whether the closing block is committed.</summary>
    private bool IsClosed => EpochChange.In(_tree.Root) is not null;

    /// <summary>Whether the replica may continue from a fetched snapshot, by what it knows now.</summary>
    internal bool Admits(ReplicaEvent.CheckpointFetched fetched) => fetched.Root.Value is var root && root.Epoch == Epoch
        && (_endCertificate is null ? !_salvage.Abandons(root.View, root.Id) : LeadsToEnd(fetched.Head));

    // Once the end is certified, this epoch's signatures prove nothing more. Only hashes from the closing block downwards do.
    private bool Ignores(View view, BlockId block) => _endCertificate is not null || _salvage.Abandons(view, block);

    // False for a fetch that began before the end was known.
    private bool LeadsToEnd(BlockId? head) => head is null || _endCertificate is null || head == _endCertificate.Statement.Closing;

    // A peer in a later epoch responds with the proof that this epoch has ended, and any other peer with its highest certificates.
    private void RequestCertificates(ReplicaId peer) =>
        _outbox.Add(new Effect.Send(peer, new Inquiry(_self, 0) { InEpoch = _committee.Epoch }));

    /// <summary>
    /// Makes a change pending; false if it is rejected. One pending change suffices, since its commit invalidates all others. Only a later
    /// salvage replaces the pending change, which may be stuck.
    /// </summary>
    private bool TakeChange(CommandSegment change, bool isForwarded)
    {
        // The change may have been verified in another epoch.
        if (IsClosed || EpochChange.NextOf(change) != _committee.Epoch.Next)
            return false;
        var salvage = EpochChange.SalvageOf(change);
        if (_change is not null && _change.BodyDigest != change.BodyDigest && (salvage is null || salvage.View <= _salvage.Decision?.View))
            return false;
        if (_change?.BodyDigest == change.BodyDigest && (isForwarded || _isOwnChange))
            return true;
        (_change, _isOwnChange, _salvage.Decision) = (change, !isForwarded, salvage);
        ForwardChange();
        return true;
    }

    /// <summary>
    /// Forwards the pending epoch change, so that peers start their view timers. A change with a salvage decision is broadcast by every
    /// replica, because it makes this replica skip views that its peers may still be in.
    /// </summary>
    private void ForwardChange()
    {
        if (_change is not { } change || IsClosed)
            return;
        if (_isOwnChange || _salvage.Decision is not null)
        {
            foreach (var peer in _committee.Members.Where(peer => peer != _self))
                _outbox.Add(new Effect.PassOn(peer, [change]));
        }
        else if (NextProposer != _self)
        {
            _outbox.Add(new Effect.PassOn(NextProposer, [change]));
        }

        _forwarding.EnsureTimer();
    }

    /// <summary>Broadcasts the end share until the next epoch begins.</summary>
    private void BroadcastEndShare()
    {
        if (!IsValidator || EpochChange.In(_tree.Root) is not { } change)
            return;
        // The share promises that this replica has the state, so earlier writes must be durable.
        _outbox.Persist();
        var share = _safety.SignEnd(EndStatement.Of(_committee.Chain, _tree.Root, change));
        // The signature is missing if a signer process has refused it, which may last until an operator resets the signer's record.
        var isSigned = share.Share.Signature != Signature.None;
        if (isSigned)
            _outbox.Add(new Effect.Broadcast(share));
        _outbox.StartTimer(TimerKind.End, _options.Pacemaker.ComplaintRetry);
        if (isSigned)
            OnEndShare(share);
    }

    private void OnEndShare(EndShare share)
    {
        var statement = share.Statement;
        var collected = _ends.Add(statement, share.Share);
        if (collected == Collected.Quorum)
            _outbox.Add(new Effect.CombineEnds(statement, _ends.SharesOf(statement)));
        else if (collected == Collected.Equivocation)
            Refuse(Refusal.Equivocation, share.From, View.Genesis);
        // One of f+1 signers is honest and has executed the closing block, so this replica may commit that block too.
        if (_endCertificate is null && _ends.CountOf(statement) >= _committee.OneHonest)
            CommitClosingBlock(statement);
    }

    private void OnEndsRefused(ReplicaEvent.EndsRefused refused)
    {
        foreach (var signer in refused.Signers)
            Refuse(Refusal.BadSignature, signer, View.Genesis);
        if (_ends.Refuse(refused.Statement, refused.Signers) == Collected.Quorum)
            _outbox.Add(new Effect.CombineEnds(refused.Statement, _ends.SharesOf(refused.Statement)));
    }

    private void OnEnd(EndCertificate certificate)
    {
        // Retired keys can sign a second end.
        if (_endCertificate is not null)
            return;
        _endCertificate = certificate;
        if (certificate.Statement.Height <= _tree.Root.Height && certificate.Statement.Closing != _tree.Root.Id)
            throw new AbandonedStateException(_tree.Root.Height, _committee.Epoch);
        CommitClosingBlock(certificate.Statement);
    }

    private void CommitClosingBlock(EndStatement end)
    {
        _executedByPeers = end;
        if (_tree.Find(end.Closing) is { } closing)
            Commit(closing);
        else if (MissingClosingBlock is not null)
            EnsureFetchTimer();
    }

    private BlockId? MissingClosingBlock =>
        _executedByPeers is { } end && end.Height > _tree.Root.Height && _tree.Find(end.Closing) is null ? end.Closing : null;

    /// <summary>Ends the epoch once the end certificate's block is committed.</summary>
    private bool EndEpoch()
    {
        if (_endCertificate is not { } certificate || certificate.Statement.Closing != _tree.Root.Id)
            return false;
        _isOver = true;
        var waiting = _mempool.Clear();
        _outbox.Add(new Effect.BeginEpoch(certificate, _tree.Root, waiting, IsValidator && !_recovery.IsRunning));
        return true;
    }
}

namespace HotStuff.Consensus;

/// <content>Recovery: votes and proposals wait until peers report this replica's signatures, so a stale record is harmless.</content>
public sealed partial class Replica
{
    // Peers' latest signatures, for their recovery.
    private readonly HeldSignatureTable _heldSignatures = new();

    // Recovery nonce of this start; null skips recovery.
    private readonly UInt128? _nonce;

    private readonly bool _stoppedCleanly;

    // Running recovery, if any.
    private RecoveryRound? _recovery;

    // Last completed recovery, kept for late responses.
    private RecoveryRound? _lastRecovery;

    private void StartRecovery(UInt128 number)
    {
        if (_committee.Size == 1)
        {
            _outbox.Add(new Effect.TrustRecord(true));
            return;
        }

        _recovery = new RecoveryRound(_committee, number);
        // After a clean stop no lost signatures are expected, so wait briefly.
        _outbox.StartTimer(TimerKind.Recovery, _stoppedCleanly ? _options.Pacemaker.ComplaintRetry : _options.Pacemaker.RecoveryTimeout);
        Request();
    }

    private void OnRecoveryTimer(RecoveryRound round)
    {
        round.ExpireWait();
        if (round.IsComplete)
            CompleteRecovery(round);
    }

    private void OnRequestTimer(RecoveryRound round)
    {
        if (round.IsComplete)
            CompleteRecovery(round);
        else
            Request();
    }

    private void Request()
    {
        foreach (var peer in _committee.Members)
        {
            if (peer != _self && _recovery!.Awaits(peer))
                Request(peer, _recovery);
        }

        _outbox.StartTimer(TimerKind.Inquiry, _options.Pacemaker.ComplaintRetry);
    }

    private void Request(ReplicaId peer, RecoveryRound round) =>
        _outbox.Add(new Effect.Send(peer, new Inquiry(_self, round.Nonce) { InEpoch = _committee.Epoch }));

    /// <summary>Asks a newly connected peer, even after recovery completed.</summary>
    private void RequestUnlessAnswered(ReplicaId peer)
    {
        if (_committee.Contains(peer) && (_recovery ?? _lastRecovery) is { } round && round.Awaits(peer))
            Request(peer, round);
    }

    private void OnRecoveryRequest(Inquiry request)
    {
        if (!_committee.Contains(request.Sender))
        {
            // Non-validators signed nothing in this epoch.
            SendCertificates(request.Sender);
            return;
        }

        if (request.Floor > View.Genesis)
            ExtendToFloor(request.Floor);
        var held = _heldSignatures.Of(request.Sender);
        _outbox.Add(new Effect.Send(request.Sender, new Recollection(_self, request.Number, held, _safety.HighQc, _safety.HighTc)
        {
            KnowsItsVotes = _recovery is null && !_safety.IsBelowFloor,
        }));
    }

    private void OnRecoveryResponse(Recollection response)
    {
        if ((_recovery ?? _lastRecovery) is not { } round
            || response.Number != round.Nonce
            || response.Held.Signer != _self)
        {
            return;
        }

        if (response.HighTc is { } certificate)
            Observe(certificate);
        Observe(response.HighQc);
        var forgotten = _safety.Forgotten(response.Held);
        round.Take(response.Sender, forgotten);
        if (_recovery is null && forgotten is { } view)
            RestartRecovery(view);
        else if (_recovery is { IsComplete: true })
            CompleteRecovery(round);
        else if (_recovery is null && _safety.IsBelowFloor)
            ReplaceLostLock(response);
    }

    private void CompleteRecovery(RecoveryRound round)
    {
        (_recovery, _lastRecovery) = (null, round);
        _outbox.Add(new Effect.StopTimer(TimerKind.Inquiry));
        _outbox.Add(new Effect.StopTimer(TimerKind.Recovery));
        if (round.HighestLostView > View.Genesis)
        {
            _salvage.RaiseFloor(round.HighestLostView);
            _outbox.Persist();
            _outbox.Add(new Effect.RecordWasOld(_safety.Record.Floor));
        }

        _outbox.Add(new Effect.TrustRecord(true));
        AskToPassFloor();
        VoteForLastSeen();
        SendStatus();
    }

    /// <summary>Votes for a proposal that arrived during recovery.</summary>
    private void VoteForLastSeen()
    {
        if (_lastSeen is { } seen && seen.View == _pacemaker.View && _tree.Find(seen.Id) is not null)
            VoteFor(seen);
    }

    /// <summary>Detects a stale record by an own block that it does not cover.</summary>
    private void DetectLostProposal(Block block)
    {
        if (_nonce is null || block.Proposer != _self || Salvage.Proposes(block) || !_safety.HasForgotten(block))
            return;
        if (_recovery is { } round)
            round.NoteLost(block.View);
        else
            RestartRecovery(block.View);
    }

    /// <summary>Restarts recovery when a trusted record proves stale.</summary>
    private void RestartRecovery(View forgotten)
    {
        if (_committee.Size == 1)
            return;
        _outbox.Add(new Effect.TrustRecord(false));
        StartRecovery(_nonce!.Value + 1);
        _recovery!.NoteLost(forgotten);
    }

    /// <summary>
    /// Applies the decision once recovery shows whether signatures were lost. The decision replaces lost locks (compare
    /// <see cref="LostLock"/>).
    /// </summary>
    private void FollowSalvage()
    {
        if (_salvage.Decision is not { } salvage || IsClosed)
            return;
        if (_recovery is { } round)
        {
            if (!_salvage.EndsRecovery(round.HighestLostView, _pacemaker.View))
                return;
            CompleteRecovery(round);
        }

        if (!_salvage.TryApply())
            return;
        Observe(salvage.From);
        if (_pacemaker.View >= salvage.View.Previous)
            return;
        _salvage.NoteSkippedTo(salvage.View);
        EnterView(salvage.View.Previous, EntryReason.Decision);
        Complain();
    }
}

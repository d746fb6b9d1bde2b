namespace HotStuff.Consensus;

/// <content>Recovery: votes and proposals wait until peers report this replica's signatures, so a stale record is harmless.</content>
public sealed partial class Replica
{
    // Peers' latest signatures, for their recovery.
    private readonly Testimony _testimony = new();

    // Recovery nonce of this start; null skips recovery.
    private readonly UInt128? _inquiry;

    private readonly bool _stoppedCleanly;

    // Running recovery, if any.
    private Remembrance? _remembering;

    // Last completed recovery, kept for late responses.
    private Remembrance? _remembered;

    private void Remember(UInt128 number)
    {
        if (_committee.Size == 1)
        {
            Do(new Effect.TrustRecord(true));
            return;
        }

        _remembering = new Remembrance(_committee, number);
        // After a clean stop no lost signatures are expected, so wait briefly.
        StartTimer(TimerKind.Recovery, _stoppedCleanly ? _options.Pacemaker.ComplaintRetry : _options.Pacemaker.RecoveryTimeout);
        Inquire();
    }

    private void OnRecoveryTimer(Remembrance remembering)
    {
        remembering.ExpireWait();
        if (remembering.IsComplete)
            Remembered(remembering);
    }

    private void OnInquiryTimer(Remembrance remembering)
    {
        if (remembering.IsComplete)
            Remembered(remembering);
        else
            Inquire();
    }

    private void Inquire()
    {
        foreach (var peer in _committee.Members)
        {
            if (peer != _self && _remembering!.Awaits(peer))
                Inquire(peer, _remembering);
        }

        StartTimer(TimerKind.Inquiry, _options.Pacemaker.ComplaintRetry);
    }

    private void Inquire(ReplicaId peer, Remembrance remembrance) =>
        Do(new Effect.Send(peer, new Inquiry(_self, remembrance.Number) { InEpoch = _committee.Epoch }));

    /// <summary>Asks a newly connected peer, even after recovery completed.</summary>
    private void InquireUnlessAnswered(ReplicaId peer)
    {
        if (_committee.Contains(peer) && (_remembering ?? _remembered) is { } remembrance && remembrance.Awaits(peer))
            Inquire(peer, remembrance);
    }

    private void OnInquiry(Inquiry inquiry)
    {
        if (!_committee.Contains(inquiry.Sender))
        {
            // Non-validators signed nothing in this epoch.
            SendCertificates(inquiry.Sender);
            return;
        }

        if (inquiry.Floor > View.Genesis)
            GoOnUpTo(inquiry.Floor);
        var held = _testimony.Of(inquiry.Sender);
        Do(new Effect.Send(inquiry.Sender, new Recollection(_self, inquiry.Number, held, _safety.HighQc, _safety.HighTc)
        {
            KnowsItsVotes = _remembering is null && !_safety.IsBelowFloor,
        }));
    }

    private void OnRecollection(Recollection recollection)
    {
        if ((_remembering ?? _remembered) is not { } remembrance
            || recollection.Number != remembrance.Number
            || recollection.Held.Signer != _self)
        {
            return;
        }

        if (recollection.HighTc is { } certificate)
            Observe(certificate);
        Observe(recollection.HighQc);
        var forgotten = _safety.Forgotten(recollection.Held);
        remembrance.Take(recollection.Sender, forgotten);
        if (_remembering is null && forgotten is { } view)
            RememberAgain(view);
        else if (_remembering is { IsComplete: true })
            Remembered(remembrance);
        else if (_remembering is null && _safety.IsBelowFloor)
            ReplaceLostLock(recollection);
    }

    private void Remembered(Remembrance remembering)
    {
        (_remembering, _remembered) = (null, remembering);
        Do(new Effect.StopTimer(TimerKind.Inquiry));
        Do(new Effect.StopTimer(TimerKind.Recovery));
        if (remembering.Forgotten > View.Genesis)
        {
            RaiseFloor(remembering.Forgotten);
            Persist();
            Do(new Effect.RecordWasOld(_safety.Record.Floor));
        }

        Do(new Effect.TrustRecord(true));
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
    private void RecognizeOwn(Block block)
    {
        if (_inquiry is null || block.Proposer != _self || Salvage.Proposes(block) || !_safety.HasForgotten(block))
            return;
        if (_remembering is { } remembering)
            remembering.Forget(block.View);
        else
            RememberAgain(block.View);
    }

    /// <summary>Restarts recovery when a trusted record proves stale.</summary>
    private void RememberAgain(View forgotten)
    {
        if (_committee.Size == 1)
            return;
        Do(new Effect.TrustRecord(false));
        Remember(_inquiry!.Value + 1);
        _remembering!.Forget(forgotten);
    }
}

namespace HotStuff.Consensus;

/// <content>Steps of <see cref="Recovery"/> and of a salvage that change the view or cast votes.</content>
public sealed partial class Replica
{
    private void OnRecoveryRequest(Inquiry request)
    {
        // A replica that is not a validator has signed nothing in this epoch, so it gets only the highest certificates.
        if (!_committee.Contains(request.Sender))
        {
            SendCertificates(request.Sender);
            return;
        }

        _recovery.Respond(request, _pacemaker.View);
        // In the one-round protocol, repeat the last vote for the sender, which has missed it. The others may form the QC without
        // the sender and go idle.
        if (_rules.CommitsInOneRound)
            ResendVotes(_safety.UncertifiedVotes.TakeLast(1), request.Sender);
    }

    private void OnRecoveryResponse(Recollection response)
    {
        if (!_recovery.Expects(response))
            return;
        if (response.HighTc is { } certificate)
            Observe(certificate);
        Observe(response.HighQc);
        _recovery.Take(response);
        if (_recovery.CanComplete)
            CompleteRecovery();
        else if (_recovery.TryReplaceLostLock(response))
            VoteForLastSeen();
    }

    private void CompleteRecovery()
    {
        _recovery.Complete();
        VoteForLastSeen();
        SendStatus();
    }

    /// <summary>Votes for a proposal that arrived during recovery.</summary>
    private void VoteForLastSeen()
    {
        if (_lastSeen is { } seen && seen.View == _pacemaker.View && _tree.Find(seen.Id) is not null)
            VoteFor(seen);
    }

    /// <summary>
    /// Applies the operators' salvage decision once recovery shows whether signatures were lost. The decision replaces lost locks (compare
    /// <see cref="LostLock"/>).
    /// </summary>
    private void FollowSalvage()
    {
        if (_salvage.Decision is not { } salvage || IsClosed)
            return;
        if (_recovery.IsRunning)
        {
            if (!_salvage.EndsRecovery(_recovery.HighestLostView, _pacemaker.View))
                return;
            CompleteRecovery();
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

namespace HotStuff.Consensus;

/// <summary>
/// Brings a replica back into the <see cref="Algorithm"/> after a start or a reconnection. <see cref="Recovery"/> decides, and these steps
/// change the view and cast the votes.
/// </summary>
internal sealed class RecoverySteps(
    ProtocolSetup setup,
    SafetyRules safety,
    Pacemaker pacemaker,
    Leadership leadership,
    Algorithm algorithm,
    VoteExchange votes,
    ViewChange viewChange,
    Recovery recovery,
    Outbox outbox)
{
    /// <summary>Enters the view that the stored certificates open, and asks the peers what happened since.</summary>
    public void Start()
    {
        var highQc = safety.HighQc;
        algorithm.LockAndCommit(highQc);
        var view = setup.Rules.ViewOpenedBy(highQc);
        if (safety.HighTc is { } tc && tc.View.Next > view)
            view = tc.View.Next;
        viewChange.Enter(view, EntryReason.Start);
        if (setup.IsValidator)
            recovery.Start();
        else
            AnnounceReturn();
    }

    /// <summary>Asks all validators for what this replica has missed. They also end the backoff of their <see cref="Retries"/>.</summary>
    public void AnnounceReturn()
    {
        foreach (var validator in setup.Peers)
            RequestCertificates(validator);
    }

    /// <summary>
    /// Sends this replica's highest certificates to a newly authenticated peer, which may have missed messages, and asks for what this
    /// replica may have missed.
    /// </summary>
    public void OnAuthenticated(ReplicaId peer)
    {
        leadership.NoteConnected(peer);
        viewChange.SendCertificates(peer);
        if (setup.IsValidator)
            recovery.RequestUnlessAnswered(peer);
        else
            RequestCertificates(peer);
    }

    public void OnRequest(Inquiry request)
    {
        // A replica that is not a validator has signed nothing in this epoch, so it gets only the highest certificates.
        // A follower must not respond either, because it cannot vouch for the epoch.
        if (!setup.IsValidator || !setup.Committee.Contains(request.Sender))
        {
            viewChange.SendCertificates(request.Sender);
            return;
        }

        recovery.Respond(request, pacemaker.View);
        // In the one-round protocol, repeat the last vote for the sender, which has missed it. The others may form the QC without
        // the sender and go idle.
        if (setup.Rules.CommitsInOneRound)
            votes.Resend(safety.UncertifiedVotes.TakeLast(1), request.Sender);
    }

    public void OnResponse(Recollection response)
    {
        if (!recovery.Expects(response))
            return;
        algorithm.Observe(response.HighTc);
        algorithm.Observe(response.HighQc);
        recovery.Take(response);
        if (recovery.CanComplete)
            CompleteRecovery();
        else if (recovery.TryReplaceLostLock(response))
            VoteForLastSeen();
    }

    public void Found()
    {
        recovery.Found();
        if (recovery.CanComplete)
            CompleteRecovery();
    }

    public void OnTimer(TimerKind kind)
    {
        recovery.OnTimer(kind);
        if (recovery.CanComplete)
            CompleteRecovery();
    }

    private void CompleteRecovery()
    {
        // Peers that have been waiting for this replica just as long would not ask again for seconds.
        var hasWaitedLong = recovery.Retries.AreBackingOff;
        recovery.Complete();
        if (hasWaitedLong)
            AnnounceReturn();
        VoteForLastSeen();
        viewChange.SendStatus();
    }

    /// <summary>Votes for a proposal that arrived during recovery.</summary>
    private void VoteForLastSeen()
    {
        if (leadership.CurrentBlock is { } seen)
            algorithm.VoteFor(seen);
    }

    // A peer in a later epoch responds with the proof that this epoch has ended, and any other peer with its highest certificates.
    private void RequestCertificates(ReplicaId peer) =>
        outbox.Add(new Effect.Send(peer, new Inquiry(setup.Self, 0) { InEpoch = setup.Committee.Epoch }));
}

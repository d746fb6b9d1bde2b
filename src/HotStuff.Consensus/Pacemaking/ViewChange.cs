namespace HotStuff.Consensus;

/// <summary>Leaves and enters views: signs and collects complaints, and tells the new leader what it needs.</summary>
internal sealed class ViewChange(
    ProtocolSetup setup,
    SafetyRules safety,
    Pacemaker pacemaker,
    Leadership leadership,
    VoteExchange votes,
    Recovery recovery,
    OneRoundViewChange oneRound,
    Outbox outbox)
{
    private readonly ShareCollector<ComplaintStatement> _complaints =
        new(setup.Committee.Quorum, Holdings.StepsPerSigner(setup.Committee), statement => new Step(statement.View, Phase.Generic));

    public int Count => _complaints.Count;

    /// <summary>Whether any replica has complained about the current view.</summary>
    public bool HasComplaints => _complaints.CountOf(new ComplaintStatement(setup.Committee.Epoch, pacemaker.View)) > 0;

    /// <summary>Gives up the current view (paper: NEXTVIEW interrupt).</summary>
    public void Complain()
    {
        if (!setup.IsValidator)
            return;
        var before = safety.Record;
        if (safety.SignComplaint(pacemaker.View) is not { } complaint)
            return;
        if (safety.Record != before)
            outbox.Persist();

        // Resend the uncertified votes except the last one, which the complaint itself carries.
        var earlier = safety.UncertifiedVotes.SkipLast(1);
        var collectors = pacemaker.NextCollectors(setup.Self);
        foreach (var collector in collectors)
        {
            votes.Resend(earlier, collector);
            outbox.Add(new Effect.Send(collector, complaint));
        }

        // Each retry has one more recipient, so the pause grows with them.
        outbox.StartTimer(TimerKind.Complaint, pacemaker.Complaints.Next(collectors.Count));
        votes.Resend(earlier, setup.Self);
        outbox.Echo(complaint);
    }

    /// <summary>Checks that a certificate has opened the complaint's view, and reports it if none has.</summary>
    public bool CheckEntry(Complaint complaint)
    {
        recovery.Held.Note(complaint);
        if (complaint.LastVote is { } last)
            recovery.Held.Note(last);
        var view = complaint.Statement.View;
        var isOpen = setup.Rules.ViewOpenedBy(complaint.HighQc) == view || complaint.EntryCertificate?.View.Next == view;
        if (!isOpen)
            outbox.Refuse(Refusal.NoEntryCertificate, complaint.From, view);
        return isOpen;
    }

    public void Collect(Complaint complaint)
    {
        // Count the vote that the complaint carries, even after the vote's view. Its collector may have crashed or withheld the QC.
        if (complaint.LastVote is { } vote && setup.Rules.Phases.Contains(vote.Statement.Phase))
            votes.Collect(vote);

        var statement = complaint.Statement;
        if (statement.View != pacemaker.View)
            return;
        if (_complaints.Add(statement, complaint.Share) == Collected.Quorum)
            outbox.Add(new Effect.CombineComplaints(statement, _complaints.SharesOf(statement)));
        else if (_complaints.CountOf(statement) >= setup.Committee.OneHonest && !pacemaker.Complaining)
            Complain();
    }

    public void OnRefused(ReplicaEvent.ComplaintsRefused refused)
    {
        foreach (var signer in refused.Signers)
            outbox.Refuse(Refusal.BadSignature, signer, refused.Statement.View);
        if (_complaints.Refuse(refused.Statement, refused.Signers) == Collected.Quorum)
            outbox.Add(new Effect.CombineComplaints(refused.Statement, _complaints.SharesOf(refused.Statement)));
    }

    /// <summary>Whether a TC is of a past view. That of the previous view still counts if a deputy needs it to take over.</summary>
    public bool IsObsolete(TimeoutCertificate certificate) =>
        certificate.View < pacemaker.View && !(setup.Leaders.AllowsTakeover && certificate.View.Next == pacemaker.View);

    public void Enter(View view, EntryReason reason)
    {
        var (left, complained) = (pacemaker.View, pacemaker.Complaining);
        if (!pacemaker.Enter(view, reason))
            return;
        var leader = leadership.Leader;
        oneRound.NoteEntered(view, reason);
        if (complained)
            outbox.Add(new Effect.StopTimer(TimerKind.Complaint));
        _complaints.Prune(new Step(view, Phase.Generic));
        outbox.Add(new Effect.EnteredView(view, leader, reason));
        SendStatus();
        // This replica also sent its vote to the proposer, which may have formed the QC and withheld it from the next leader. Send the QC
        // to that leader, because idle peers would not.
        if (reason == EntryReason.QuorumCertificate && left == votes.SentToProposerIn && view == left.Next && leader != setup.Self)
            SendCertificates(leader);
        if (reason != EntryReason.TimeoutCertificate)
            return;
        // Resend the votes, unless a complaint already delivered them.
        if (!complained || left.Next != view)
            votes.Resend(safety.UncertifiedVotes, leader);
        if (setup.Rules.WaitsAfterTimeout && leader != setup.Self)
            SendCertificates(leader);
    }

    public void SendStatus()
    {
        if (oneRound.NeedsStatuses && setup.IsValidator && !recovery.IsRunning)
            oneRound.SendStatus(leadership.Leader);
    }

    public void SendCertificates(ReplicaId to) => outbox.Add(new Effect.Send(to, Certificates()));

    public void BroadcastCertificates() => outbox.Add(new Effect.Broadcast(Certificates()));

    private NextView Certificates() =>
        new(
            setup.Self,
            safety.HighQc,
            safety.HighTc is { } tc && (leadership.IsTakeover || tc.View.Next > setup.Rules.ViewOpenedBy(safety.HighQc)) ? tc : null);
}

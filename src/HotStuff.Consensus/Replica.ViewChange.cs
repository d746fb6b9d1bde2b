namespace HotStuff.Consensus;

/// <content>View changes (paper: NEXTVIEW interrupt; see docs/internals/protocol.md).</content>
public sealed partial class Replica
{
    private void Complain()
    {
        if (!IsValidator)
            return;
        var before = _safety.Record;
        if (_safety.SignComplaint(_pacemaker.View) is not { } complaint)
            return;
        if (_safety.Record != before)
            _outbox.Persist();

        // Resend the uncertified votes except the last one, which the complaint itself carries.
        var earlier = _safety.UncertifiedVotes.SkipLast(1);
        foreach (var collector in _pacemaker.NextCollectors(_self))
        {
            ResendVotes(earlier, collector);
            _outbox.Add(new Effect.Send(collector, complaint));
        }

        _outbox.StartTimer(TimerKind.Complaint, _options.Pacemaker.ComplaintRetry);
        ResendVotes(earlier, _self);
        _outbox.Echo(complaint);
    }

    private void OnComplaint(Complaint complaint)
    {
        _recovery.Held.Note(complaint);
        if (complaint.LastVote is { } last)
            _recovery.Held.Note(last);
        var view = complaint.Statement.View;
        if (_rules.ViewOpenedBy(complaint.HighQc) != view && complaint.EntryCertificate?.View.Next != view && !_salvage.IsLastSkipped(view))
        {
            Refuse(Refusal.NoEntryCertificate, complaint.From, view);
            return;
        }

        if (complaint.EntryCertificate is { } entry)
            Observe(entry);
        Observe(complaint.HighQc);

        if (view < _pacemaker.View || complaint.HighQc.Step < _safety.HighQc.Step)
            SendCertificates(complaint.From);
        Collect(complaint);
    }

    private void Collect(Complaint complaint)
    {
        // Count the vote that the complaint carries, even after the vote's view. Its collector may have crashed or withheld the QC.
        if (complaint.LastVote is { } vote && _rules.Phases.Contains(vote.Statement.Phase))
            Collect(vote);

        var statement = complaint.Statement;
        if (statement.View != _pacemaker.View)
            return;
        if (_complaints.Add(statement, complaint.Share) == Collected.Quorum)
            _outbox.Add(new Effect.CombineComplaints(statement, _complaints.SharesOf(statement)));
        else if (_complaints.CountOf(statement) >= _committee.OneHonest && !_pacemaker.Complaining)
            Complain();
    }

    private void OnComplaintsRefused(ReplicaEvent.ComplaintsRefused refused)
    {
        foreach (var signer in refused.Signers)
            Refuse(Refusal.BadSignature, signer, refused.Statement.View);
        if (_complaints.Refuse(refused.Statement, refused.Signers) == Collected.Quorum)
            _outbox.Add(new Effect.CombineComplaints(refused.Statement, _complaints.SharesOf(refused.Statement)));
    }

    private void OnTimeoutCertificateFormed(TimeoutCertificate certificate)
    {
        // Ignore the TC of a past view, except that of the previous view if a deputy needs it to take over.
        if (certificate.View < _pacemaker.View && !(_leaders.AllowsTakeover && certificate.View.Next == _pacemaker.View))
            return;
        Observe(certificate);
        _outbox.Add(new Effect.Broadcast(Certificates()));
    }

    private void OnNextView(NextView next)
    {
        if (next.TimeoutCertificate is { } certificate)
            Observe(certificate);
        Observe(next.HighQc);
        if (next.HighQc.Step < _safety.HighQc.Step)
            SendCertificates(next.Sender);
    }

    private void SendCertificates(ReplicaId to) => _outbox.Add(new Effect.Send(to, Certificates()));

    private NextView Certificates() =>
        new(
            _self,
            _safety.HighQc,
            _safety.HighTc is { } tc && (IsTakeover || tc.View.Next > _rules.ViewOpenedBy(_safety.HighQc)) ? tc : null);

    private void SendStatus()
    {
        if (_oneRound.NeedsStatuses && IsValidator && !_recovery.IsRunning)
            _oneRound.SendStatus(Leader);
    }

    private void OnStatus(ViewStatus status)
    {
        _recovery.Held.Note(status.Complaint);
        Observe(status.EntryCertificate);
        _oneRound.Collect(status);
    }

    /// <summary>The justify after a timeout; null while statuses or their blocks are missing.</summary>
    private QuorumCertificate? ChooseByStatuses(View view)
    {
        if (_oneRound.JustifyByStatuses(tolerances: 1) is { } choice)
            return choice;
        if (_oneRound.JustifyByStatuses(tolerances: 2) is not { } late)
            return null;
        // The chosen block is too old, or more than one clock tolerance ahead, and perhaps only Byzantine replicas named it. So wait Delta
        // for more statuses before extending it.
        if (_deltaExpiredView == view)
            return late;
        WaitDelta();
        return null;
    }
}

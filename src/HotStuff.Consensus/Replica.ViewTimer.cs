namespace HotStuff.Consensus;

/// <content>The view timer: off while idle, short for disconnected leaders.</content>
public sealed partial class Replica
{
    // The view timer starts at most this often in one view: for the leader, the deputy and the next leader. So peers that keep
    // disconnecting and reconnecting cannot extend the view further.
    private const int MaxStarts = 3;

    // Whether the view gets the short timeout. The leader counts even after it has proposed, since its block may have reached only some
    // replicas. If a deputy can take over, the next leader also counts once it collects the votes.
    private bool IsLeaderDisconnected =>
        _disconnected.Count > 0 && (_disconnected.Contains(Leader) || (_leaders.AllowsTakeover && _disconnected.Contains(NextProposer)));

    /// <summary>Shortens a disconnected peer's views and reroutes commands. The suspicion is local: only a quorum ends a view.</summary>
    private void OnDisconnected(ReplicaId peer)
    {
        if (!_committee.Contains(peer) || !_disconnected.Add(peer))
            return;
        _pacemaker.TolerateLost(_disconnected.Count);
        if (!IsValidator)
            return;
        var next = NextProposer;
        if (!_mempool.IsEmpty && next != _self && !_disconnected.Contains(next) && _tree.Find(_safety.HighQc.Block) is { } tip)
            _forwarding.ForwardWaiting(next, tip, _proposalCount);
    }

    /// <summary>
    /// Sends this replica's highest certificates to a newly authenticated peer, which may have missed messages, and asks for what this
    /// replica may have missed.
    /// </summary>
    private void OnAuthenticated(ReplicaId peer)
    {
        _disconnected.Remove(peer);
        _pacemaker.TolerateLost(_disconnected.Count);
        SendCertificates(peer);
        if (IsValidator)
            _recovery.RequestUnlessAnswered(peer);
        else
            RequestCertificates(peer);
    }

    /// <summary>Runs the view timer only while work is pending.</summary>
    private void UpdateViewTimer()
    {
        if (!IsValidator)
            return;
        var busy = (!IsClosed && (!_mempool.IsEmpty || _change is not null)) || _tree.AwaitsCommit(_safety.HighQc.Block, _pacemaker.View)
            || IsPeerWaiting()
            || _recovery.IsUpToFloor(_safety.HighQc) || IsLeftOut();
        if (busy && !_pacemaker.Complaining)
        {
            var isShort = IsLeaderDisconnected;
            var starts = _viewTimer.View == _pacemaker.View ? _viewTimer.Starts : 0;
            if (starts > 0 && (_viewTimer.IsShort == isShort || starts == MaxStarts))
                return;
            _viewTimer = (_pacemaker.View, isShort, starts + 1);
            _outbox.StartTimer(TimerKind.View, isShort ? _pacemaker.TimeoutOfLost : _oneRound.TimeoutOf(Leader));
        }
        else if (_viewTimer.Starts > 0)
        {
            _viewTimer = default;
            _outbox.Add(new Effect.StopTimer(TimerKind.View));
        }
    }

    /// <summary>
    /// Whether f+1 votes of the next view show that an honest replica is ahead of this one. A Byzantine leader may have withheld the last
    /// block and QC before the cluster went idle. This replica then complains, and peers respond with their certificates. In the one-round
    /// protocol, f+1 votes of the current view count too, since votes sent only to other replicas may have completed a QC there.
    /// </summary>
    private bool IsLeftOut() =>
        _votes.LargestIn(_pacemaker.View.Next) >= _committee.OneHonest
        || (_rules.CommitsInOneRound && _votes.LargestIn(_pacemaker.View) >= _committee.OneHonest);

    /// <summary>
    /// Whether a peer complains while the highest certified block does not prove all commands committed. The peer may have missed a commit,
    /// and needs this replica to end the view. The next QC ends this state, so Byzantine complaints cannot prevent idling.
    /// </summary>
    private bool IsPeerWaiting() =>
        _complaints.CountOf(new ComplaintStatement(_committee.Epoch, _pacemaker.View)) > 0
        && !(_tree.Find(_safety.HighQc.Block) is { } tip && _tree.IsSettled(tip));
}

namespace HotStuff.Consensus;

/// <content>Obtaining a QC above the floor (<see cref="SafetyRules.RaiseFloor(View)"/>), even in an idle cluster.</content>
public sealed partial class Replica
{
    // Highest floor that a peer asked the cluster to pass.
    private View _floorOfPeers;

    // Recovery responses collected to replace a lost lock.
    private LostLock? _lostLock;

    private void AskToPassFloor()
    {
        if (_lastRecovery is null || !_safety.IsBelowFloor)
            return;
        var floor = _safety.Record.Floor;
        foreach (var peer in _committee.Members.Where(peer => peer != _self))
            _outbox.Add(new Effect.Send(peer, new Inquiry(_self, _lastRecovery.Nonce) { InEpoch = _committee.Epoch, Floor = floor }));
        _outbox.StartTimer(TimerKind.Inquiry, _options.Pacemaker.ComplaintRetry);
    }

    /// <summary>
    /// Keeps views running past a peer's floor. Honest floors are at most two views above a certificate. The cap limits a false floor to
    /// three empty blocks, the cost of any command.
    /// </summary>
    private void ExtendToFloor(View floor)
    {
        var highest = _pacemaker.View.Plus(1);
        floor = floor < highest ? floor : highest;
        if (floor > _floorOfPeers)
            _floorOfPeers = floor;

        // The response promises no votes below its views, so these must be durable.
        if (_outbox.Persisted != _safety.Record)
            _outbox.Persist();
    }

    /// <summary>Whether any replica needs a higher QC to pass its floor.</summary>
    private bool IsUpToFloor(QuorumCertificate certificate) =>
        (_floorOfPeers > View.Genesis && certificate.View <= _floorOfPeers)
        || (_safety.IsBelowFloor && certificate.View <= _safety.Record.Floor);

    // Needed when no QC above the floor can form without this replica.
    private void ReplaceLostLock(Recollection response)
    {
        // The one-round protocol has no lock. Its statuses need the last vote, which no QC replaces.
        if (_rules.CommitsInOneRound)
            return;
        var floor = _safety.Record.Floor;
        if (_lostLock?.Floor != floor)
            _lostLock = new LostLock(_committee, floor);
        var view = _rules.ViewOpenedBy(response.HighQc);
        if (response.HighTc is { } certificate && certificate.View.Next > view)
            view = certificate.View.Next;
        _lostLock.Take(response, view);
        if (_lostLock.Replacement is not { } replacement)
            return;
        _safety.ReplaceLostLock(replacement);
        VoteForLastSeen();
    }
}

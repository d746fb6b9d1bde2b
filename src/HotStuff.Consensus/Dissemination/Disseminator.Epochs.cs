namespace HotStuff.Consensus;

/// <content>Lanes outlast an epoch. If all waiting batches were sent again, full links would commit nothing for seconds.</content>
internal sealed partial class Disseminator
{
    /// <summary>Takes over the lanes of all who remain validators. Call it first.</summary>
    public void TakeOver(Disseminator earlier)
    {
        _readers.UnionWith(earlier._readers.Where(committee.Contains));
        var unsent = earlier._unsent.ToHashSet();
        foreach (var member in committee.Members.Where(earlier.Committee.Contains))
        {
            var (before, lane) = (earlier._lanes.All[earlier.Committee.PositionOf(member)], _lanes.All[committee.PositionOf(member)]);
            foreach (var entry in before.Entries.Values)
            {
                var taken = _lanes.Add(lane, entry.Number, entry.Segment, entry.Arrived, isBounded: member != self);
                if (unsent.Contains(entry))
                    _unsent.Enqueue(taken);
            }

            (lane.Last, lane.Committed) = (before.Last, before.Committed);
        }

        (_unsentBytes, _lastSent, _quiet) = (_unsent.Sum(entry => (long)entry.Segment.Encoded.Length), earlier._lastSent, earlier._quiet);
    }

    /// <summary>The batches of the peers' lanes, for the mempool of a new epoch.</summary>
    public IEnumerable<ReplicaEvent.CommandsArrived> OfPeers() =>
        from member in committee.Members
        let entries = _lanes.All[committee.PositionOf(member)].Entries.Values
        where member != self && entries.Count > 0
        select new ReplicaEvent.CommandsArrived([.. entries.Select(entry => entry.Segment)], PassedOn: true) { ForwardedBy = member };
}

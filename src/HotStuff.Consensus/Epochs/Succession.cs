namespace HotStuff.Consensus;

/// <summary>
/// Keeps the proof of each epoch change (<see cref="Handover"/>), and answers messages of other epochs, which must not reach the
/// <see cref="Replica"/>.
/// </summary>
internal sealed class Succession(ReplicaId self)
{
    // The minimum time between two answers to one replica. It is shorter than the interval in which a replica repeats its message.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly SortedDictionary<Epoch, Handover> _ended = [];
    private readonly Dictionary<ReplicaId, (Epoch Epoch, TimeSpan Until)> _answered = [];
    private readonly HashSet<ReplicaId> _ahead = [];

    /// <summary>Records a handover.</summary>
    public void Note(Handover handover)
    {
        _ended[handover.End.Epoch] = handover;
        _ahead.Clear();
    }

    /// <summary>Answers an outdated epoch change with the handover that its sender missed.</summary>
    public ConsensusMessage? AnswerTo(IEnumerable<CommandBatch> forwarded)
    {
        foreach (var change in forwarded.Where(EpochChange.IsChange))
        {
            if (_ended.TryGetValue(new Epoch(change.FirstSequence - 1), out var end))
                return new EpochEnd(self, end);
        }

        return null;
    }

    /// <summary>
    /// Returns the rate-limited answer to an unverified message of another epoch, or null. <paramref name="now"/> may count from any fixed
    /// moment.
    /// </summary>
    public ConsensusMessage? AnswerTo(Committee committee, ReplicaId sender, ConsensusMessage message, TimeSpan now)
    {
        if (message.Epoch < committee.Epoch)
        {
            if (message is EpochEnd || !_ended.TryGetValue(message.Epoch, out var end))
                return null;
            if (_answered.TryGetValue(sender, out var last) && message.Epoch <= last.Epoch && now < last.Until)
                return null;
            _answered[sender] = (message.Epoch, now + Pause);
            return new EpochEnd(self, end);
        }

        if (message.Epoch == committee.Epoch || !_ahead.Add(sender) || _ahead.Count < committee.OneHonest)
            return null;
        // At least one of the f+1 senders is honest, so a later epoch exists. Ask the last sender; if it is Byzantine, later messages
        // trigger another request.
        _ahead.Clear();
        return new Inquiry(self, 0) { InEpoch = committee.Epoch };
    }
}

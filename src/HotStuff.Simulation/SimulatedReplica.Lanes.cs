using HotStuff.Consensus;

namespace HotStuff.Simulation;

/// <content>Dissemination, driven as a node drives it.</content>
public sealed partial class SimulatedReplica
{
    private static readonly TimeSpan LanePoll = TimeSpan.FromMilliseconds(1);

    private EarlyBatches _earlyBatches = new();
    private Disseminator? _lanes;
    private bool _pollsLanes;

    /// <summary>Whether it spreads every batch and reads lanes, from its next start on.</summary>
    internal bool HasLanes { get; set; }

    internal long SpreadAbove { get; set; }

    /// <summary>Replaces each message of dissemination while it is Byzantine; null drops it.</summary>
    internal Func<SpreadMessage, SpreadMessage?>? CorruptsLanes { get; set; }

    private Disseminator? Lanes
    {
        get
        {
            _lanes?.Now = _cluster.Now;
            return _lanes;
        }
    }

    private void OpenLanes(Disseminator? ofEpochBefore)
    {
        var firstNumber = (TimeOfDay - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        _lanes = HasLanes && IsValidator ? Replica.Disseminate(SpreadAbove, firstNumber, ofEpochBefore) : null;
        (_pollsLanes, _earlyBatches) = (false, new EarlyBatches());
        _lanes?.Peers = id => _cluster.Replicas[id.Index] switch
        {
            { IsUp: false } => PeerLanes.Absent,
            { HasLanes: var reads } => reads ? PeerLanes.Reads : PeerLanes.Whole,
        };
    }

    private void Receive(SpreadMessage message, ReplicaId sender)
    {
        var batch = message as LaneBatch;
        if (!HasLanes || (batch is not null && Epoch.Verifier.Verify(new Unverified<CommandSegment>(batch.Segment)).Value is null))
            return;
        Lanes?.Receive(sender, message);
        if (batch is not null && _lanes is null)
            _earlyBatches.Add(sender, batch, Replica.MempoolBytes);
        else if (batch is not null)
            Advance(new ReplicaEvent.CommandsArrived([batch.Segment], PassedOn: true) { ForwardedBy = sender });
        FlushLanes();
    }

    private void FlushLanes()
    {
        while (IsUp && _lanes is not null && _lanes.Outgoing.TryDequeue(out var next))
            Spread(next.To, next.Message);
        while (IsUp && _lanes is not null && _lanes.Assembled.TryDequeue(out var assembled))
        {
            if (assembled.TryDecode(Epoch.Committee.Chain, Epoch.Limits) is { } block)
                Receive(new Posted(new Proposal(block, assembled.Short.EntryCertificate, assembled.Short.Signature)), assembled.From);
            else
                Count(Refusal.BadPayload);
        }

        if (!IsUp || _pollsLanes || _lanes is not { IsWaiting: true })
            return;
        _pollsLanes = true;
        Schedule(LanePoll, () =>
        {
            _pollsLanes = false;
            Lanes!.Continue();
            FlushLanes();
        });
    }

    private void Spread(ReplicaId to, SpreadMessage message)
    {
        if ((Behaviour is not null && CorruptsLanes is { } corrupt ? corrupt(message) : message) is { } sent)
            _cluster.Send(Node, to, new Posted(sent));
    }

    private void Broadcast(ConsensusMessage message)
    {
        var (posted, shortened) = (new Posted(message), message is Proposal proposal ? Lanes?.Shorten(proposal) : null);
        // Includes its own id, to reach its twin.
        foreach (var peer in Epoch.Committee.Members)
        {
            if (shortened is not null && _lanes!.Reads(peer))
                Spread(peer, shortened);
            else
                _cluster.Send(Node, peer, posted);
        }
    }
}

using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Tells leaders this replica's watermarks, which are the last number that it has received in each lane, and tracks the watermarks of its
/// peers.
/// </summary>
internal sealed class Watermarks(LaneContext context, Lanes lanes)
{
    private const int MaxRenewals = 8;
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMilliseconds(20);

    private readonly ImmutableArray<long>[] _ofPeers = [.. Enumerable.Repeat(ImmutableArray<long>.Empty, lanes.All.Count)];
    private readonly long[] _unacknowledged = new long[lanes.All.Count];
    private ReplicaId _leader;
    private TimeSpan _sentAt;
    private int _renewalsLeft;

    public void Receive(int position, LaneWatermarks marks)
    {
        if (marks.Numbers.Length == _ofPeers.Length)
            _ofPeers[position] = marks.Numbers;
    }

    /// <summary>The watermarks for the next leader, to be sent before the vote; null while no lane is in use.</summary>
    public LaneWatermarks? BeforeVote(ReplicaId leader)
    {
        _leader = leader;
        _renewalsLeft = MaxRenewals;
        return Current();
    }

    /// <summary>
    /// Resends the watermarks. In a long view, those of a nearby voter would be stale by the time distant voters complete the quorum.
    /// </summary>
    public void Renew()
    {
        if (_renewalsLeft == 0 || context.Now - _sentAt < RenewalInterval || Current() is not { } marks)
            return;
        _renewalsLeft--;
        context.Send(_leader, marks);
    }

    /// <summary>Sends the watermarks to a gateway once its lane has brought enough bytes for it to time its link.</summary>
    /// <remarks>
    /// A replica that does not vote, such as one that is catching up, stays silent. As leader, the gateway would count it for the quorum
    /// that has a batch, and the view would then wait for a voter that lacks the batch.
    /// </remarks>
    public void Acknowledge(ReplicaId gateway, LaneEntry entry)
    {
        ref var bytes = ref _unacknowledged[entry.Lane.Position];
        bytes += entry.Batch.Encoded.Length;
        if (bytes < ProvenSpeed.TimedBytes)
            return;
        bytes = 0;
        if (context.IsVoting && context.Reads(gateway))
            context.Send(gateway, Own());
    }

    /// <summary>
    /// For each lane, the highest number that a quorum has received. It uses the watermarks of all peers, including those whose votes came
    /// too late for the QC, so f replicas that report low watermarks cannot stall a lane.
    /// </summary>
    public long[] OfQuorum() => [.. lanes.All.Select(OfQuorum)];

    /// <summary>The validators' watermarks in a lane, highest first. Peers without lanes were sent nothing, so they have 0.</summary>
    public long[] Acknowledged(Lane lane) => [.. OfValidators(lane, withoutLanes: 0).OrderDescending()];

    private long OfQuorum(Lane lane) =>
        OfValidators(lane, withoutLanes: long.MaxValue).OrderDescending().ElementAt(context.Committee.Quorum - 1);

    private IEnumerable<long> OfValidators(Lane lane, long withoutLanes) => context.Committee.Validators
        .Select((validator, at) => validator == context.Self ? lane.Last
            : context.LinkTo(validator) == PeerLanes.Whole ? withoutLanes
            : _ofPeers[at].ElementAtOrDefault(lane.Position));

    private LaneWatermarks Own() => new([.. lanes.All.Select(lane => lane.Last)]);

    private LaneWatermarks? Current()
    {
        _sentAt = context.Now;
        return lanes.IsEmpty || !context.Reads(_leader) ? null : Own();
    }
}

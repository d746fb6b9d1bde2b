using HotStuff.Consensus;
using static HotStuff.Simulation.Tests.DefaultCluster;

namespace HotStuff.Simulation.Tests;

/// <summary>Replica r3 leads as it should, but abuses its lane.</summary>
public class HostileLaneTests
{
    private static readonly ReplicaId Liar = new(3);

    private long _number = long.MaxValue / 4;

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_replica_cannot_hold_back_a_batch_of_another_gateway_by_putting_it_into_its_own_lane(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 1);
        var usual = run.WorstHonestLatency();

        // The liar learns of each batch at once, and tells two replicas. Without its own marks, these are no quorum.
        run.Cluster.Deliver = sent => sent is not { FromNode: 3, Message: LaneMarks or Effect.PassOn };
        run.Submitted = batch =>
        {
            _number++;
            foreach (var replica in run.Cluster.Replicas.Take(2))
                replica.Receive(new Posted(new LaneBatch(_number, batch)), Liar);
        };

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, 2 * usual);
    }
}

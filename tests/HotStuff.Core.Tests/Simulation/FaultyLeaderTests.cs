using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// The cost of f dead or Byzantine leaders to a single client, with the leader election of new chains and the durations of a node.
/// </summary>
public class FaultyLeaderTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    public static TheoryData<string, int> DeadReplicas
    {
        get
        {
            var data = new TheoryData<string, int>();
            foreach (var protocol in Scenario.Electing)
            {
                foreach (var distance in (int[])[1, 3])
                    data.Add(protocol, distance);
            }

            return data;
        }
    }

    public static TheoryData<string> Protocols => [.. Scenario.Electing];

    /// <summary><see cref="ReputationInTroubleTests"/> has fewer of them among seven.</summary>
    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(DeadReplicas))]
    public void Ten_of_thirty_one_replicas_die_and_clients_wait_for_seconds_at_most(string protocol, int distance)
    {
        var cluster = new SimulatedCluster(31, DefaultOptions, latency: TimeSpan.FromMilliseconds(10), protocol: protocol, leaders: NewChain);
        cluster.Start();
        var client = new LoneClient(cluster, cluster.Replicas[30]);
        client.Run(Second);
        var before = client.Answered;
        for (var i = 0; i < 10; i++)
            cluster.Replicas[1 + (i * distance)].Crash();
        client.Run(Minute);

        Assert.InRange(client.LongestWait, TimeSpan.Zero, 4 * Second);
        Assert.InRange(client.Answered - before, 30 * before, long.MaxValue);
    }

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void A_leader_that_withholds_certificates_is_excluded_and_barely_delays_a_single_client(string protocol) =>
        AssertCostLittle(protocol, 4);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void Two_among_seven_that_withhold_certificates_are_excluded_and_barely_delay_a_single_client(string protocol) =>
        AssertCostLittle(protocol, 7);

    private static void AssertCostLittle(string protocol, int size)
    {
        var (undisturbed, _) = Run(protocol, size, null);
        foreach (var behaviour in (string[])["withhold-certificates", "fork-tail"])
        {
            var (client, blocks) = Run(protocol, size, behaviour);

            Assert.InRange(client.Answered, undisturbed.Answered * 3 / 4, undisturbed.Answered);
            Assert.InRange(client.LongestWait, TimeSpan.Zero, 2 * Second);
            Assert.InRange(ShareOfExcluded(blocks, IsByzantine), 0.8, 1);
            Assert.InRange(ShareOfExcluded(blocks, replica => !IsByzantine(replica)), 0, 0.1);
        }
    }

    private static bool IsByzantine(ReplicaId replica) => replica.Index % 3 == 2;

    private static double ShareOfExcluded(IReadOnlyList<Block> blocks, Func<ReplicaId, bool> which) =>
        blocks.Average(block => block.Exclusions.Any(exclusion => exclusion.Until >= block.View && which(exclusion.Replica)) ? 1.0 : 0);

    private static (LoneClient Client, IReadOnlyList<Block> Blocks) Run(string protocol, int size, string? behaviour)
    {
        var cluster = new SimulatedCluster(size, DefaultOptions, protocol: protocol, leaders: NewChain);
        _ = new Invariants(cluster);
        foreach (var replica in cluster.Replicas.Where(replica => behaviour is not null && IsByzantine(replica.Id)))
            replica.Behaviour = Behaviours.Create(behaviour!, replica.Node);
        cluster.Start();
        var client = new LoneClient(cluster, cluster.Replicas[0]);
        client.Run(10 * Second);
        return (client, cluster.Replicas[0].Committed);
    }

    private static ILeaderElection NewChain(Committee committee) => LeaderElections.Create(LeaderElections.Default, committee)!;
}

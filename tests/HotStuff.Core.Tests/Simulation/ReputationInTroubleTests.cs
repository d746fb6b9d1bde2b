using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>Leaders by reputation among replicas that are dead or Byzantine.</summary>
[Trait("Run", "long")]
public class ReputationInTroubleTests
{
    public static TheoryData<string> Protocols => [.. Scenario.Electing];

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void Silent_and_dead_leaders_are_skipped_and_healthy_ones_only_briefly(string protocol)
    {
        var cluster = new SimulatedCluster(7, DefaultOptions, protocol: protocol, leaders: committee => new Reputation(committee));
        _ = new Invariants(cluster);
        cluster.Replicas[2].Behaviour = Behaviours.Create("silent-leader", 1);
        foreach (var replica in cluster.Replicas.Where(replica => replica.Node != 5))
            replica.Start();
        var seen = cluster.Replicas[0];
        var sent = 0;
        Commit(200);
        var early = seen.Status.Timeouts;
        Commit(200);
        var late = seen.Status.Timeouts - early;

        Assert.All(seen.Committed, block => Assert.InRange(block.Exclusions.Length, 0, 2));
        Assert.Contains(seen.Committed, block => block.Exclusions.Select(exclusion => exclusion.Replica.Index).SequenceEqual([2, 5]));
        Assert.All(seen.Committed.TakeLast(100), block => Assert.All(block.Exclusions, exclusion => Assert.Contains(exclusion.Replica.Index, new[] { 2, 5 })));
        Assert.True(late < early, $"{early} views timed out at first, then {late}");

        void Commit(int commands)
        {
            for (var i = 0; i < commands; i++)
            {
                cluster.Submit(seen.Id, SignedCommands(client: 1, first: ++sent));
                Assert.True(cluster.RunUntil(() => seen.State.CommandsExecuted == sent, 60 * Second));
            }
        }
    }
}

using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>Replicas get new disks while nothing is ordered, and vote again.</summary>
[Trait("Run", "long")]
public sealed class ReplacedDisksTests
{
    internal const int Commands = 10;

    public static TheoryData<string, int> Clusters
    {
        get
        {
            var clusters = new TheoryData<string, int>();
            foreach (var protocol in ProtocolRules.Names)
            {
                clusters.Add(protocol, 4);
                clusters.Add(protocol, 7);
            }

            return clusters;
        }
    }

    [Fact]
    public void Replicas_that_lost_their_last_votes_give_no_status()
    {
        var cluster = Start("fast", 4);
        var statuses = new HashSet<int>();
        cluster.Watch += envelope =>
        {
            if (envelope.Message is ViewStatus && !MayVote(cluster.Replicas[envelope.FromNode]))
                statuses.Add(envelope.FromNode);
        };
        foreach (var replica in cluster.Replicas.TakeLast(2))
            ReplaceDisk(cluster, replica);
        cluster.Run(5 * Second);

        Assert.All(cluster.Replicas.TakeLast(2), replica => Assert.True(replica.Replica.Record.Floor > View.Genesis));
        Assert.Empty(statuses);
    }

    [VariantTheory]
    [MemberData(nameof(Clusters))]
    public void An_idle_cluster_advances_until_a_replica_with_a_new_disk_may_vote_and_then_idles_again(string protocol, int replicas)
    {
        var cluster = Start(protocol, replicas);
        foreach (var replaced in cluster.Replicas.Reverse())
        {
            ReplaceDisk(cluster, replaced);
            Assert.True(cluster.RunUntil(() => replaced.Replica.Record.Floor > View.Genesis && MayVote(replaced), Second), $"{replaced.Id}");
            cluster.Run(Second);
            var views = cluster.Replicas.Select(replica => replica.Status.View).ToList();
            cluster.Run(Second);
            Assert.Equal(views, cluster.Replicas.Select(replica => replica.Status.View));
        }

        AssertAnswers(cluster, Commands + 1);
    }

    /// <summary>Not in the one-round protocol, where the others need to know the last votes of these replicas.</summary>
    [Theory]
    [InlineData("chained", 4)]
    [InlineData("chained", 7)]
    [InlineData("hotstuff2", 4)]
    [InlineData("hotstuff2", 7)]
    [InlineData("basic", 4)]
    [InlineData("basic", 7)]
    public void When_f_plus_1_replicas_have_new_disks_they_vote_again_by_steps_of_the_proven_model(string protocol, int replicas)
    {
        Invariants model = null!;
        var cluster = Start(protocol, replicas, cluster => model = new Invariants(cluster, Judges.Model));
        var replaced = cluster.Replicas.TakeLast(cluster.Keys.Committee.OneHonest).ToList();
        foreach (var replica in replaced)
            ReplaceDisk(cluster, replica);
        Assert.True(cluster.RunUntil(() => replaced.All(MayVote), 30 * Second));
        Assert.All(replaced, replica => Assert.True(replica.Replica.Record.Floor > View.Genesis));
        AssertAnswers(cluster, Commands + 1);
        Assert.False(model.IsBeyondModel);
    }

    [VariantTheory]
    [MemberData(nameof(Clusters))]
    public void When_f_plus_2_replicas_have_new_disks_nothing_is_certified_any_more(string protocol, int replicas)
    {
        var cluster = Start(protocol, replicas);
        foreach (var replica in cluster.Replicas.TakeLast(cluster.Keys.Committee.OneHonest + 1))
            ReplaceDisk(cluster, replica);
        cluster.Run(Second);
        Assert.Equal(cluster.Keys.Committee.OneHonest + 1, cluster.Replicas.Count(replica => replica.Replica.Record.Floor > View.Genesis));
        var certified = cluster.Replicas.Max(replica => replica.Status.HighQcView);
        cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: Commands + 1));
        cluster.Run(30 * Second);
        Assert.Equal(certified, cluster.Replicas.Max(replica => replica.Status.HighQcView));
    }

    internal static SimulatedCluster Start(string protocol, int replicas, Action<SimulatedCluster>? watch = null)
    {
        var cluster = new SimulatedCluster(replicas, DefaultOptions with { Pacemaker = WorldPlan.Pacemaker }, protocol: protocol);
        watch?.Invoke(cluster);
        cluster.Start();
        // Each replica leads, and holds votes of the others.
        for (var i = 1; i <= Commands; i++)
            AssertAnswers(cluster, i);
        cluster.Run(Second);
        return cluster;
    }

    internal static void AssertAnswers(SimulatedCluster cluster, int command)
    {
        cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: command));
        Assert.True(cluster.RunUntil(() => cluster.Replicas.All(replica => replica.HasExecuted(command)), 30 * Second), $"{command}");
        cluster.AssertSafe();
        cluster.AssertSameState();
    }

    internal static void ReplaceDisk(SimulatedCluster cluster, SimulatedReplica replica)
    {
        replica.Crash();
        replica.Replace(new SimulatedDisk(cluster.Keys.Committee.Chain));
        replica.Start();
    }

    private static bool MayVote(SimulatedReplica replica) => replica.Status is { IsRemembering: false, Floor: null };
}

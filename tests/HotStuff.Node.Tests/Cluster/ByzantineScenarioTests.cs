using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Typed;

namespace HotStuff.Cluster.Tests;

/// <summary>Scenarios with a replica that the test has marked as Byzantine.</summary>
[Trait("Run", "long")]
public sealed class ByzantineScenarioTests : ClusterScenarios
{
    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_replica_that_equivocates_is_caught_whether_it_leads_or_not(int placesAfterLeader)
    {
        Start();
        var liar = Cluster.Leader + placesAfterLeader;
        Cluster.Subscribe<EvidenceFound>(TestActor);

        Cluster.MarkByzantine(liar, ByzantineBehaviour.Equivocate);
        Increment(liar);

        AssertExecuted(AllBut(liar));
        ExpectMsg<EvidenceFound>(evidence => evidence.Culprit == liar && evidence.Replica != liar && evidence.View == 1);
    }

    [Fact]
    public void A_silent_leader_is_replaced_and_leaves_no_evidence()
    {
        Start();
        var liar = Cluster.Leader;
        Cluster.Subscribe<EvidenceFound>(TestActor);

        Cluster.MarkByzantine(liar, ByzantineBehaviour.StaySilent);
        Increment(liar);

        AssertExecuted(AllBut(liar));
        AssertReplaced(liar);
        Assert.DoesNotContain(Delivered, message => message.From == liar && message.Kind == ReplicaMessageKind.Vote);
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_that_hears_only_two_replicas_waits_if_one_of_them_forges_results(bool forges)
    {
        Start();
        Cluster.Submit(Counting.Increment).WaitForResponse();
        if (forges)
            Cluster.MarkByzantine(1, ByzantineBehaviour.ForgeResults);
        Assert.Equal(2, Counting.Sum(Cluster.Submit(Counting.Increment).WaitForResponse()));
        Cluster.World.Network.Cuts.Add((from, to) => from.Name is "r2" or "r3" && to.Name is "client");

        var request = Cluster.Submit(Counting.Increment);
        Cluster.Advance(5 * Moment);

        Assert.Equal(!forges, request.IsCompleted);
        Cluster.Heal();
        Assert.Equal(3, Counting.Sum(request.WaitForResponse()));
    }

    [Fact]
    public void A_marked_replica_may_run_a_state_machine_that_cheats()
    {
        var step = 1;
        using var cluster = ActorCluster.Start(() => new Counter(step));
        cluster.MarkByzantine(1);
        step = 1000;
        cluster.Restart(1);

        Assert.Equal(1, cluster.Send(new Count(), gateway: 1).WaitForResponse());
        cluster.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(2, cluster.Send(new Count(), gateway: 1).WaitForResponse());
        cluster.AdvanceUntilSameState();
    }

    [Fact]
    public void More_Byzantine_replicas_than_the_cluster_tolerates_are_rejected()
    {
        Start();
        Assert.Throws<ArgumentOutOfRangeException>(() => Cluster.MarkByzantine(4));
        Assert.Throws<ArgumentOutOfRangeException>(() => Cluster.MarkByzantine(1, (ByzantineBehaviour)9));
        Cluster.MarkByzantine(0, ByzantineBehaviour.StaySilent);
        Cluster.MarkByzantine(0, ByzantineBehaviour.ForgeResults);

        var rejected = Assert.Throws<InvalidOperationException>(() => Cluster.MarkByzantine(1));

        Assert.StartsWith("At most 1 of 4 replicas", rejected.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void Any_replica_may_misbehave_in_any_way_also_after_a_restart(string protocol)
    {
        foreach (var behaviour in Enum.GetValues<ByzantineBehaviour>())
        {
            for (var liar = 0; liar < 4; liar++)
            {
                Start(new ActorClusterOptions { Chain = new ChainOptions { Protocol = protocol }, Seed = liar });
                var (evidence, commits) = (CreateTestProbe(), CreateTestProbe());
                Cluster.Subscribe<EvidenceFound>(evidence);
                Cluster.Subscribe<CommandCommitted>(commits, replica: (liar + 1) % 4);
                Cluster.MarkByzantine(liar, behaviour);
                Cluster.Restart(liar);

                for (var sum = 1; sum <= 6; sum++)
                    Assert.Equal(sum, Counting.Sum(Cluster.Submit(Counting.Increment, liar).WaitForResponse()));

                Cluster.AdvanceUntilSameState();
                Assert.Equal(behaviour == ByzantineBehaviour.Equivocate, evidence.HasMessages);
                commits.ReceiveN(6);
                commits.ExpectNoMsg(TimeSpan.Zero);
            }
        }
    }

    private sealed record Count : ICommand<long>;

    private sealed class Counter(int step) : TypedStateMachine
    {
        private readonly int _step = step;
        private readonly Table<int, long> _count = new("count");

        public long Apply(Count _) => _count[0] = _count.GetValueOrDefault(0) + _step;
    }
}

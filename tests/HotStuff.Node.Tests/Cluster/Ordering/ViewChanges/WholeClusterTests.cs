using HotStuff.Consensus;
using HotStuff.Crypto;
using Kind = HotStuff.TestKit.ReplicaMessageKind;

namespace HotStuff.Cluster.Tests.ViewChanges;

/// <summary>
/// View changes among complete replicas, in every variant. Clients submit to all gateways, so all timers start together.
/// <see cref="OneReplicaTests"/> checks the same timers to the millisecond.
/// </summary>
[Trait("Run", "long")]
public sealed class WholeClusterTests : ClusterScenarios
{
    // Replica v leads view v, for the scenarios that give the following leaders a role.
    private const string InTurn = "round-robin";

    private static readonly PacemakerSettings Settings = new();

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    /// <summary>The default chain, and every variant with round-robin leaders.</summary>
    public static TheoryData<string, string> Chains
    {
        get
        {
            var chains = new TheoryData<string, string> { { ChainOptions.Default.Protocol, ChainOptions.Default.Election } };
            foreach (var protocol in ProtocolRules.Names)
                chains.Add(protocol, InTurn);
            return chains;
        }
    }

    [Theory]
    [MemberData(nameof(Chains))]
    public void A_silent_leader_loses_its_view_exactly_at_the_timeout_and_another_replica_takes_over(string protocol, string leaders)
    {
        Start(protocol, leaders);
        var (leader, others) = (Cluster.Leader, AllBut(Cluster.Leader));
        Cluster.Subscribe<ComplaintReceived>(TestActor);
        Cluster.Subscribe<ViewEntered>(TestActor);
        Cluster.Partition(leader);
        Increment(others);

        Cluster.Advance(Settings.BaseTimeout);
        ExpectNoMsg(TimeSpan.Zero);

        Cluster.Advance(Moment);
        ExpectMsg<ComplaintReceived>(complaint => complaint.View == 1);
        FishForMessage(message => message is ViewEntered { View: 2, AfterTimeout: true });
        AssertOneTimeout(others);
        AssertExecuted(others);
        AssertReplaced(leader);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    [Trait("Run", "long")]
    public void Each_leader_in_turn_is_killed_replaced_and_restarted(string protocol)
    {
        Start(protocol, leaders: null);
        for (var round = 0; round < 4; round++)
        {
            Increment(round);
            AssertExecuted(Cluster.Replicas);
            var (view, leader, complaints) = (Cluster.View, Cluster.Leader, CreateTestProbe());
            Cluster.Subscribe<ComplaintReceived>(complaints);

            Cluster.Kill(leader);
            Increment(leader);
            AssertExecuted(AllBut(leader));
            AssertReplaced(leader);

            complaints.ExpectMsg<ComplaintReceived>(complaint => Assert.Equal(view, complaint.View));
            Cluster.Restart(leader);
            Cluster.AdvanceUntilSameState();
        }
    }

    [Theory]
    [MemberData(nameof(Chains))]
    [Trait("Run", "long")]
    public void A_leader_that_reaches_too_few_is_replaced_and_catches_up(string protocol, string leaders)
    {
        Start(protocol, leaders);
        var (leader, others) = (Cluster.Leader, AllBut(Cluster.Leader));
        Cluster.Drop(message => (message.From == leader && message.To != others[0]) || (message.To == leader && message.From != others[0]));
        Increment(Cluster.Replicas);
        AssertExecuted(others);
        AssertReplaced(leader);
        Assert.All(others, replica => Assert.True(StatusOf(replica).Timeouts > 0));

        Cluster.Heal();
        Increment(Cluster.Replicas);
        AssertExecuted(Cluster.Replicas);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_leader_that_reaches_a_quorum_keeps_its_view_and_the_unreached_replica_fetches_the_block(string protocol)
    {
        Start(protocol, InTurn);
        Cluster.Drop(message => message is { From: 1, To: 3 });
        Increment(1);

        AssertExecuted(Cluster.Replicas);
        Assert.All(Cluster.Replicas, replica => Assert.Equal(0, StatusOf(replica).Timeouts));
        Assert.Contains(Delivered, message => message is { Kind: Kind.Blocks, To: 3 });
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    [Trait("Run", "long")]
    public void Two_silent_leaders_in_a_row_cost_two_timeouts(string protocol)
    {
        Start(protocol, InTurn, replicas: protocol == "fast" ? 9 : 7);
        var others = AllBut(1, 2);
        Cluster.Partition(1, 2);
        Increment(others);

        Cluster.Advance(Settings.BaseTimeout + Moment);
        // View 1's complaints were for the leader of view 2, who is silent: the leader of view 3 gets them with the first retry.
        Assert.All(others, replica => Assert.Equal(1, ViewOf(replica)));
        Cluster.Advance(Settings.ComplaintRetry);
        Assert.All(others, replica => Assert.Equal(2, ViewOf(replica)));
        Cluster.Advance(Settings.BaseTimeout);
        Assert.All(others, replica => Assert.True(ViewOf(replica) > 2));
        AssertExecuted(others);
        Assert.All(others, replica => Assert.True(StatusOf(replica).Timeouts >= 2));
    }

    [Theory]
    [MemberData(nameof(Chains))]
    [Trait("Run", "long")]
    public void A_slow_leader_whose_proposal_comes_just_before_the_timeout_keeps_its_view(string protocol, string leaders)
    {
        Start(protocol, leaders);
        Cluster.Subscribe<ComplaintReceived>(TestActor);
        Cluster.Hold(message => message.Kind == Kind.Proposal);
        Increment(Cluster.Replicas);
        Cluster.Advance(Settings.BaseTimeout - Moment);

        Cluster.Heal();
        Assert.Equal(3, Delivered.Count(message => message.Kind == Kind.Proposal));
        Cluster.Advance(2 * Moment);

        AssertExecuted(Cluster.Replicas);
        Assert.All(Cluster.Replicas, replica => Assert.Equal(0, StatusOf(replica).Timeouts));
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Theory]
    [MemberData(nameof(Chains))]
    [Trait("Run", "long")]
    public void A_slow_leader_whose_proposal_comes_just_after_the_timeout_has_lost_its_view(string protocol, string leaders)
    {
        Start(protocol, leaders);
        var leader = Cluster.Leader;
        Cluster.Hold(message => message.Kind == Kind.Proposal && Cluster.View == 1);
        Increment(Cluster.Replicas);
        Cluster.Advance(Settings.BaseTimeout + Moment);
        AssertOneTimeout(Cluster.Replicas);
        Cluster.Subscribe<VoteReceived>(TestActor);
        IgnoreMessages<VoteReceived>(vote => vote.View > 1);

        Cluster.Heal();
        Cluster.Advance(Moment);

        ExpectNoMsg(TimeSpan.Zero);
        Assert.All(AllBut(leader), replica => Assert.Equal(1, CountersOf(replica).RefusedFor(Refusal.OldView)));
        AssertExecuted(Cluster.Replicas);
    }

    [Theory]
    [MemberData(nameof(Chains))]
    public void Complaints_that_are_lost_are_sent_again(string protocol, string leaders)
    {
        Start(protocol, leaders);
        var (others, retry) = (AllBut(Cluster.Leader), Cluster.Now + Settings.BaseTimeout + Settings.ComplaintRetry);
        var lost = new HashSet<(int From, int To)>();
        Cluster.Subscribe<ViewEntered>(TestActor);
        Cluster.Partition(Cluster.Leader);
        Cluster.Drop(message => message.Kind == Kind.Complaint && Cluster.Now < retry && lost.Add((message.From, message.To)));
        Increment(others);

        Cluster.Advance(retry - Cluster.Now);
        ExpectNoMsg(TimeSpan.Zero);

        Cluster.Advance(Moment);
        ExpectMsg<ViewEntered>(entered => entered is { View: 2, AfterTimeout: true });
        AssertOneTimeout(others);
        AssertExecuted(others);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void When_the_next_leader_gets_no_complaint_a_later_one_forms_and_broadcasts_the_timeout_certificate(string protocol)
    {
        Start(protocol, InTurn);
        Cluster.Subscribe<ViewEntered>(TestActor);
        Cluster.Partition(1);
        Cluster.Drop(message => message is { Kind: Kind.Complaint, To: 2 });
        Increment(AllBut(1));
        Cluster.Advance(Settings.BaseTimeout + Moment);
        ExpectNoMsg(TimeSpan.Zero);
        Delivered.Clear();

        Cluster.Advance(Settings.ComplaintRetry);

        ExpectMsg(new ViewEntered { Replica = 3, View = 2, Leader = 2, AfterTimeout = true });
        Assert.Contains(Delivered, message => message is { Kind: Kind.NextView, From: 3, To: 0 });
        Assert.Contains(Delivered, message => message is { Kind: Kind.NextView, From: 3, To: 2 });
        AssertOneTimeout(AllBut(1));
        AssertExecuted(AllBut(1));
    }

    [Theory]
    [MemberData(nameof(Chains))]
    [Trait("Run", "long")]
    public void A_replica_that_missed_many_views_joins_the_current_view_with_the_first_message(string protocol, string leaders) =>
        ComeBackAfter(views: 20, protocol, leaders);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Chains))]
    public void A_replica_that_missed_a_hundred_views_joins_the_current_view_with_the_first_message(string protocol, string leaders) =>
        ComeBackAfter(views: 100, protocol, leaders);

    private void ComeBackAfter(int views, string protocol, string leaders)
    {
        Start(protocol, leaders);
        Cluster.Subscribe<ViewEntered>(TestActor, replica: 3);
        Silence(3);
        while (Cluster.View < views + 2)
        {
            Increment(0);
            AssertExecuted(AllBut(3));
        }

        ExpectNoMsg(TimeSpan.Zero);
        Cluster.Heal();
        var sent = 0;
        Cluster.Hold(message => message is { To: 3, Kind: Kind.Proposal or Kind.Complaint or Kind.NextView } && ++sent > 1);
        Increment(Cluster.Replicas);
        Cluster.AdvanceUntil(() => sent > 0);
        Cluster.Advance(Moment);

        Assert.True(ViewOf(3) > views, $"in view {ViewOf(3)} after the first message");
        Cluster.Heal();
        AssertExecuted(Cluster.Replicas);
    }

    /// <summary>Asserts that the replicas have left view 1, with one timeout so far. Its leader may lead view 2 as well.</summary>
    private void AssertOneTimeout(IEnumerable<int> replicas) =>
        Assert.All(replicas, replica => Assert.Equal((true, 1L), (ViewOf(replica) > 1, StatusOf(replica).Timeouts)));
}

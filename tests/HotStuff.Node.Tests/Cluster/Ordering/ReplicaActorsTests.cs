using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>All actors of several replicas, with real signatures and in virtual time: commands, view changes, stragglers.</summary>
[Trait("Run", "long")]
public sealed class ReplicaActorsTests : ClusterScenarios
{
    [Fact]
    public void Commands_are_committed_and_executed_by_all_replicas_without_waiting_for_a_timer()
    {
        Start();
        for (var i = 1; i <= 5; i++)
        {
            var submitted = Cluster.Now;
            Increment(i % 4);
            AssertExecuted(Cluster.Replicas);
            Assert.InRange(Cluster.Now - submitted, TimeSpan.Zero, Moment);
        }

        Assert.All(Cluster.Replicas, replica => Assert.Equal(0, StatusOf(replica).Timeouts));
    }

    [Fact]
    public void Commands_sent_twice_and_to_several_gateways_run_once()
    {
        Start();
        var chain = Cluster.World.Genesis.ChainId;
        using var client = ClientSigner.Create(chain, Height.Genesis, new byte[32]);
        // The real client never sends overlapping batches, so these go straight to the consensus actors.
        foreach (var (gateway, first) in new[] { (0, 1), (1, 1), (1, 1), (2, 1), (3, 1), (2, 2) })
        {
            var batch = CommandBatch.Create(chain, client, first, new Height(100), [Counting.Increment, Counting.Increment, Counting.Increment]);
            ((IOperatedNode)Cluster.Find(gateway).Node.Node!).ConsensusSystem.ActorSelection("/user/consensus")
                .Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([batch], IsForwarded: false)), ActorRefs.NoSender);
            Cluster.Advance(Moment);
        }

        Cluster.Advance(Ms(3000));
        Assert.Equal(4 + 1, Counting.Sum(Cluster.Submit(Counting.Increment).WaitForResponse()));
        Cluster.AdvanceUntilSameState();
    }

    [Fact]
    public void The_cluster_is_idle_when_there_is_nothing_to_order()
    {
        Start();
        Increment(0);
        Cluster.Advance(Ms(1000));
        Delivered.Clear();
        var view = Cluster.View;
        Cluster.Advance(Ms(10_000));
        // Apart from checksums, each replica only sends reminders of its view, to one peer at a time.
        Delivered.RemoveAll(message => message.Frame.Manifest == Manifests.Checksums);
        Assert.All(Delivered, message => Assert.Equal(Manifests.NextView, message.Frame.Manifest));
        Assert.InRange(Delivered.Count, 1, 2 * 4 * Ms(10_000) / PeersActor.ReminderInterval);
        Assert.All(Cluster.Replicas, replica => Assert.Equal(view, ViewOf(replica)));
    }

    [Fact]
    public void A_replica_that_missed_the_last_command_learns_of_it_although_nothing_follows()
    {
        Start();
        Cluster.Subscribe<CommandCommitted>(TestActor, replica: 3);
        Silence(3);
        Increment(0);
        AssertExecuted(AllBut(3));
        Cluster.Advance(Ms(1000));
        ExpectNoMsg(TimeSpan.Zero);
        Cluster.Heal();
        Cluster.Advance(4 * PeersActor.ReminderInterval);
        ExpectMsg<CommandCommitted>();
        AssertExecuted(Cluster.Replicas);
    }

    [Fact]
    public void A_command_at_one_gateway_is_enough_to_replace_a_silent_leader()
    {
        Start();
        var others = AllBut(Cluster.Leader);
        Silence(Cluster.Leader);
        Increment(others[0]);
        // After half a timeout the gateway forwards the command to all replicas, which then start their timers.
        Cluster.Advance(Ms(240));
        Assert.Equal(1, Cluster.View);
        // Before the client's retry at another gateway.
        Cluster.AdvanceUntil(() => others.All(replica => StatusOf(replica).Timeouts >= 1), Ms(500));
        AssertExecuted(others);

        Cluster.Heal();
        Increment(others[1]);
        AssertExecuted(Cluster.Replicas);
    }

    [Fact]
    public void As_many_silent_leaders_in_a_row_as_may_be_faulty_are_replaced()
    {
        Start(ChainOptions.Default.Protocol, "round-robin", replicas: 7);
        Silence(1, 2);
        Increment(0);
        AssertExecuted(AllBut(1, 2));
        Assert.All(AllBut(1, 2), replica => Assert.True(StatusOf(replica).Timeouts >= 2));
    }

    [Fact]
    public void Commits_continue_with_one_replica_of_four_dead_from_the_start()
    {
        Start();
        Cluster.Kill(2);
        for (var i = 1; i <= 6; i++)
        {
            Increment(i % 2);
            AssertExecuted(AllBut(2));
        }
    }

    [Fact]
    public void Fewer_than_a_quorum_commit_nothing_and_continue_when_the_quorum_is_back()
    {
        Start();
        Cluster.Subscribe<CommandCommitted>(TestActor);
        Silence(2, 3);
        Increment(0);
        Cluster.Advance(Ms(5000));
        ExpectNoMsg(TimeSpan.Zero);
        Cluster.Heal();
        Silence(2);
        AssertExecuted(AllBut(2));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_straggler_catches_up_over_several_responses_and_then_takes_part()
    {
        Start(new ActorClusterOptions { Settings = settings => settings with { Sync = settings.Sync with { MaxResponseBytes = 4096 } } });
        Cluster.Kill(3);
        while (StoreOf(0).CommittedHeight <= new Height(100))
        {
            Increment(0);
            AssertExecuted(AllBut(3));
        }

        Cluster.Restart(3);
        Cluster.AdvanceUntilSameState();
        Assert.True(Delivered.Count(message => message is { Kind: ReplicaMessageKind.Blocks, To: 3 }) > 2);

        // Without replica 0 the straggler is needed for every quorum.
        Silence(0);
        Increment(1);
        AssertExecuted(AllBut(0));
    }
}

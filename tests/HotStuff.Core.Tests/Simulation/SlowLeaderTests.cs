using HotStuff.Consensus;
using Xunit.Abstractions;

namespace HotStuff.Simulation.Tests;

/// <summary>What slow and selectively late leaders cost in virtual time, including the time to detect them.</summary>
[Trait("Run", "long")]
public class SlowLeaderTests(ITestOutputHelper output)
{
    private static readonly ReplicaId Last = new(3);

    [Theory]
    [Trait("Run", "long")]
    [InlineData("slow-leader", 0.85)]
    [InlineData("late-to-next", 0.85)]
    [InlineData("distant", 0.85)]
    [InlineData("slow disk", 0.85)]
    [InlineData("expensive blocks", 0.85)]
    [InlineData("late-to-one", 0.70)]
    [InlineData("late after one", 0.70)]
    [InlineData("a little late after one", 0.70)]
    [InlineData("late to one, and never votes", 0.70)]
    [InlineData("equivocate", 0.70)]
    [InlineData("late-to-next", 0.70, 7)]
    [InlineData("distant", 0.70, 7)]
    [InlineData("late-to-next", 0.70, 5, true)]
    [InlineData("slow-leader", 0.70, 4, false, "basic")]
    [InlineData("late-to-next", 0.70, 4, false, "chained")]
    public void Clients_retain_their_throughput_and_honest_leaders_their_turns(
        string fault, double target, int size = 4, bool isWide = false, string protocol = "hotstuff2")
    {
        var busy = With(fault, new BusyCluster(size, isWide, protocol));

        var (retained, honest, _) = busy.Run(isWide ? 200 : 14);

        output.WriteLine($"retained {retained:0.00}, turns {honest:0.00}");
        Assert.InRange(retained, target, 2);
        Assert.InRange(honest, 0.8, 2);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(5, true, 1)]
    [InlineData(4, false, 16)]
    public void Without_faults_no_view_fails_even_if_sites_are_distant_or_leaders_wait_for_clients(int size, bool isWide, int batch)
    {
        var busy = new BusyCluster(size, isWide, batch: batch);
        var before = busy.Cluster.Replicas[0].Status.Timeouts;

        busy.Run(isWide ? 300 : 10);

        Assert.Equal(before, busy.Cluster.Replicas[0].Status.Timeouts);
        Assert.All(busy.Cluster.Replicas, replica => Assert.Empty(replica.Replica.SlowValidators));
    }

    [Fact]
    public void All_replicas_name_a_distant_member_and_so_does_that_member()
    {
        var busy = With("distant", new BusyCluster());

        busy.Run(2);

        Assert.All(busy.Cluster.Replicas, replica => Assert.Equal(Last, Assert.Single(replica.Replica.SlowValidators)));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_member_whose_proposals_keep_missing_the_timeout_is_named()
    {
        var busy = new BusyCluster { ExtraMs = envelope => envelope.From == Last && envelope.Message is Proposal ? 400 : 0 };

        busy.Run(12);

        Assert.Equal(Last, Assert.Single(busy.Cluster.Replicas[0].Replica.SlowValidators));
    }

    [Fact]
    public void A_member_stays_slow_in_the_next_epoch()
    {
        var busy = With("distant", new BusyCluster());
        busy.Run(1);
        var next = new BusyCluster(5).Cluster.Replicas[0].Replica;

        new ReplicaDriver(busy.Cluster.Replicas[0].Replica, default, default).JoinEpoch(next, default);

        Assert.Equal(Last, Assert.Single(next.SlowValidators));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_replica_that_has_recovered_leads_again()
    {
        var busy = With("distant", new BusyCluster());
        Assert.InRange(busy.Run(2).Last, 0, 0.2);

        busy.ExtraMs = _ => 0;
        busy.Run(80);

        Assert.InRange(busy.Run(1).Last, 0.9, 1.1);
        Assert.All(busy.Cluster.Replicas, replica => Assert.Empty(replica.Replica.SlowValidators));
    }

    [Fact]
    public void A_replica_that_abstains_alone_votes_when_the_collector_needs_it()
    {
        var busy = new BusyCluster();
        busy.Cluster.Replicas[0].Replica.Debts.OnEquivocation(Last);
        busy.Cluster.Deliver = envelope => envelope.From != Last || envelope.Message is not Vote;

        busy.Run(1);

        Assert.Equal(0, busy.Cluster.Replicas[0].Status.Timeouts);
    }

    [Fact]
    public void A_slow_leader_does_not_displace_the_exclusion_of_a_crashed_one()
    {
        var busy = new BusyCluster();
        busy.Cluster.Replicas[3].Crash();
        foreach (var replica in busy.Cluster.Replicas.Take(3))
        {
            replica.Advance(new ReplicaEvent.PeerLost(Last));
            replica.Replica.Debts.OnEquivocation(new ReplicaId(2));
        }

        busy.Run(1);

        Assert.InRange(busy.Cluster.Replicas[0].Status.Timeouts, 1, 2);
    }

    [Fact]
    public void Nobody_abstains_while_an_excluded_replica_has_reconnected_but_does_not_vote_yet()
    {
        var cluster = new BusyCluster().Cluster;
        var others = cluster.Replicas.Take(3).ToList();
        cluster.Replicas[3].Crash();
        others.ForEach(replica => replica.Advance(new ReplicaEvent.PeerLost(Last)));
        cluster.Run(TimeSpan.FromMilliseconds(400));
        var before = others[0].Status;

        others.ForEach(replica => replica.Advance(new ReplicaEvent.PeerAuthenticated(Last)));
        others.ForEach(replica => replica.Replica.Debts.OnEquivocation(new ReplicaId(2)));
        cluster.Run(TimeSpan.FromMilliseconds(300));

        Assert.Equal(before.Timeouts, others[0].Status.Timeouts);
        Assert.True(others[0].Status.View > before.View.Plus(8));
    }

    [Fact]
    public void Commands_that_a_peer_hides_from_an_idle_leader_do_not_make_that_leader_slow()
    {
        var busy = new BusyCluster { HasClients = false };
        var (cluster, victim) = (busy.Cluster, new ReplicaId(1));
        var client = new ModelClientSigner(cluster.Keys.Committee.Chain, 100);
        for (var sequence = 1; sequence <= 150; sequence++)
        {
            cluster.Run(TimeSpan.FromMilliseconds(100));
            foreach (var peer in cluster.Keys.Committee.Validators.Where(peer => peer != victim))
                cluster.Send(Last, peer, new Effect.Forward(peer, [busy.Batch(client, sequence, 1)]));
            cluster.Replicas[3].Advance(new ReplicaEvent.CommandsArrived([busy.Batch(client, sequence, 1)], IsForwarded: true));
        }

        Assert.Equal(0, cluster.Replicas[0].Status.Timeouts);
        Assert.Empty(cluster.Replicas[0].Replica.SlowValidators);
    }

    [Fact]
    public void A_validator_gets_one_copy_of_a_proposal_however_often_it_asks_and_a_stranger_none()
    {
        var cluster = new BusyCluster().Cluster;
        var server = cluster.Replicas[0];
        var request = new PartsRequest(server.Committed.Last(block => block.Proposer != server.Id).Id, []);
        var recipients = new List<ReplicaId>();
        cluster.Doing += (_, effect) => recipients.AddRange(effect is Effect.Send { Message: ForwardedProposal } send ? [send.To] : []);

        foreach (var peer in (ReplicaId[])[Last, Last, new(9)])
            server.Advance(new ReplicaEvent.DisseminationReceived(peer, request));

        Assert.Equal([Last], recipients);
    }

    private static BusyCluster With(string fault, BusyCluster busy)
    {
        foreach (var replica in busy.Cluster.Replicas.Where(replica => busy.IsFaulty(replica.Node)))
        {
            if (Behaviours.Names.Contains(fault))
                replica.Behaviour = Behaviours.Create(fault, seed: 1);
            else if (fault == "slow disk")
                replica.Stall = (() => TimeSpan.FromMilliseconds(40), () => TimeSpan.Zero);
        }

        busy.ExtraMs = envelope =>
        {
            var block = busy.BlockOf(envelope) is { } about && busy.IsFaulty(about.Proposer.Index) ? about : null;
            var isOwn = block?.Proposer == envelope.From;
            return fault switch
            {
                "distant" when busy.IsFaulty(envelope.FromNode) != busy.IsFaulty(envelope.ToNode) => 100,
                // Voters take long to verify the block, and longer to store it, which happens in the next leader's time.
                "expensive blocks" when block is not null => envelope.Message is Vote ? 60 : 20,
                "late after one" when isOwn && busy.ParentOf(block!)?.Proposer.Index == 1 => 200,
                "a little late after one" when isOwn && busy.ParentOf(block!)?.Proposer.Index == 1 => 15,
                "late to one, and never votes" when envelope.From == Last && (envelope.Message is Vote || envelope.ToNode == 1) => 1e6,
                _ => 0,
            };
        };
        return busy;
    }
}

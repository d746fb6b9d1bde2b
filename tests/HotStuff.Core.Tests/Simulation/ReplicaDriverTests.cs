using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>What one replica sends in its lane and forwards, input by input.</summary>
public class ReplicaDriverTests
{
    private static readonly ChainId Chain = SimulatedKeys.Model(4).Committee.Chain;

    [Fact]
    public void A_follower_keeps_the_latest_early_batches_of_each_sender_however_many_another_sends()
    {
        var early = new EarlyBatches();
        var batch = SignedCommands(client: 1, first: 1);

        early.Add(new ReplicaId(0), new LaneBatch(7, batch), maxBytes: 2 * batch.Encoded.Length);
        for (var number = 1; number <= 5; number++)
            early.Add(new ReplicaId(1), new LaneBatch(number, batch), maxBytes: 2 * batch.Encoded.Length);

        Assert.Equal([7, 4, 5], early.TakeAll().Select(kept => ((LaneBatch)kept.Message).Number));
        Assert.Empty(early.TakeAll());
    }

    [Fact]
    public void A_peer_with_a_new_link_gets_the_waiting_batches_before_later_ones()
    {
        var replica = new DrivenReplica();

        replica.Link(PeerLanes.Absent);
        replica.Submit(SignedCommands(client: 91, first: 1));
        replica.Link(PeerLanes.Reads);
        replica.Submit(SignedCommands(client: 92, first: 1));

        Assert.All([0, 1, 3], peer => Assert.Equal([1, 2], replica.SentTo<LaneBatch>(peer).Select(batch => batch.Number)));
    }

    [Fact]
    public void A_batch_that_its_client_repeats_is_sent_once()
    {
        var (inLane, forwarded) = (new DrivenReplica(), new DrivenReplica(spreadAbove: 0));

        for (var i = 0; i < 5; i++)
        {
            inLane.Submit(SignedCommands(client: 1, first: 1));
            forwarded.Submit(SignedCommands(client: 1, first: 1));
        }

        Assert.Single(inLane.SentTo<LaneBatch>(1));
        Assert.Single(forwarded.ForwardsTo(1));
    }

    [Fact]
    public void After_a_snapshot_a_gateway_spreads_a_batch_that_its_client_sends_again()
    {
        var replica = new DrivenReplica();
        var root = BlockOf(view: 9);
        replica.Submit(SignedCommands(client: 99, first: 1));

        replica.Handle(new ReplicaEvent.CheckpointFetched(MessageVerifier.VerifyChain(root.Id, [root])!.Value[0]));
        replica.Submit(SignedCommands(client: 99, first: 1));

        Assert.Equal([1, 2], replica.SentTo<LaneBatch>(0).Select(batch => batch.Number));
    }

    [Fact]
    public void A_retry_is_disseminated_only_if_no_lane_brings_it_within_a_view_timeout()
    {
        var replica = new DrivenReplica();
        var (brought, lost) = (SignedCommands(client: 1, first: 1), SignedCommands(client: 2, first: 1));
        replica.Submit(brought, isRetry: true);
        replica.Submit(lost, isRetry: true);

        replica.Tick(3);
        replica.Receive(0, new LaneBatch(1, brought));
        Assert.DoesNotContain(replica.Effects, effect => effect is Effect.Forward or Effect.Disseminate);

        replica.Tick(1);
        Assert.Equal([lost], replica.SentTo<LaneBatch>(1).Select(batch => batch.Batch));
    }

    [Fact]
    public void A_retry_under_a_small_load_is_forwarded_at_once()
    {
        var replica = new DrivenReplica(spreadAbove: 1024 * 1024);

        replica.Submit(SignedCommands(client: 1, first: 1), isRetry: true);

        Assert.Single(replica.ForwardsTo(1));
    }

    [Fact]
    public void A_batch_overtakes_the_unsent_backlog_of_another_client()
    {
        // Each peer has capacity for two batches.
        var size = SignedCommands(client: 1, first: 1, count: 50).Encoded.Length;
        var limits = DefaultOptions.Limits with { MaxBlockBytes = 2 * size };
        var context = new LaneContext(new ReplicaId(2), spreadAbove: 1) { Committee = SimulatedKeys.Model(4).Committee, Timeout = Second };
        var (mempool, lanes) = (new Mempool(10_000, 1_000_000), new Lanes(4, limits.MaxBlockBytes));
        var sender = new LaneSender(context, lanes, firstNumber: 1);
        foreach (var batch in Enumerable.Range(0, 10).Select(i => SignedCommands(client: 1, 1 + (50 * i), 50)).Append(SignedCommands(client: 2, 1, 50)))
        {
            mempool.Add(batch, own: true);
            sender.Enqueue(mempool.FindOwn(batch.Key)!);
            sender.Send();
        }

        lanes.Clear(sender.Lane);
        sender.Send();

        Assert.Equal([ClientOf(1), ClientOf(2)], sender.Lane.Entries.Values.Select(entry => entry.Batch.Client));
    }

    [Fact]
    public void A_proposer_has_four_compact_blocks_assembled_and_one_more_for_each_view_timeout()
    {
        var replica = new DrivenReplica();
        var empty = new CompactProposal(BlockOf(view: 1).Head, [], [], []);

        for (var i = 0; i < 9; i++)
            replica.Receive(1, empty);
        replica.Tick(4);
        for (var i = 0; i < 9; i++)
            replica.Receive(1, empty);

        Assert.Equal(5, replica.Effects.Count(effect => effect is Effect.Verify));
    }

    [Fact]
    public void A_replica_that_is_behind_assembles_further_proposals_of_a_leader_whose_blocks_are_certified()
    {
        var lanes = LanesOf(new Mempool(100, 100_000), out var context);
        var empty = new CompactProposal(BlockOf(view: 1).Head, [], [], []);

        for (var i = 0; i < 9; i++)
            lanes.Receive(new ReplicaId(1), empty);
        lanes.Settle(BlockOf(view: 1));
        lanes.Receive(new ReplicaId(1), empty);

        Assert.Equal(5, context.Drain().Count(effect => effect is Effect.Verify));
    }

    [Fact]
    public void A_batch_that_comes_after_its_commit_advances_the_watermark_but_is_not_kept_for_the_next_epoch()
    {
        var (mempool, committed, waiting) = (new Mempool(100, 100_000), SignedCommands(client: 1, first: 1), SignedCommands(client: 99, first: 1));
        var lanes = LanesOf(mempool, out _);
        mempool.Remove(BlockOf(view: 1, committed));

        lanes.Receive(new ReplicaId(0), new LaneBatch(1, waiting));
        lanes.Receive(new ReplicaId(0), new LaneBatch(2, committed));

        Assert.Equal([waiting], lanes.OfPeers().SelectMany(arrived => arrived.Batches));
        Assert.Equal(2, lanes.Watermarks.BeforeVote(new ReplicaId(1))!.Numbers[0]);
    }

    [Fact]
    public void In_a_long_view_a_voter_renews_its_watermarks_a_few_times()
    {
        var lanes = LanesOf(new Mempool(100, 100_000), out var context);
        lanes.Watermarks.BeforeVote(new ReplicaId(1));

        for (var number = 1; number <= 100; number++)
        {
            context.Now += TimeSpan.FromMilliseconds(10);
            lanes.Receive(new ReplicaId(0), new LaneBatch(number, SignedCommands(client: number, first: 1)));
        }

        Assert.Equal([2, 4, 6, 8, 10, 12, 14, 16], context.Drain().Select(sent => ((LaneWatermarks)((Effect.Disseminate)sent).Message).Numbers[0]));
    }

    [Theory]
    [InlineData((int)PeerLanes.Reads, 1, 0)]
    [InlineData((int)PeerLanes.Absent, 1, 0)]
    [InlineData((int)PeerLanes.Whole, 40, 40)]
    public void Many_batches_that_no_lane_has_any_more_are_forwarded_slowly_to_peers_that_know_lanes(int peer, int first, int second)
    {
        var router = LanesOf(new Mempool(100, 100_000), out _, (PeerLanes)peer).Router;
        CommandBatch[] batches = [.. Enumerable.Range(1, 40).Select(client => SignedCommands(client, first: 1))];

        Assert.Equal(first, router.StillNeeded(new ReplicaId(1), [.. batches]).Length);
        Assert.Equal(second, router.StillNeeded(new ReplicaId(1), [.. batches]).Length);
    }

    [Fact]
    public void Without_dissemination_a_backlog_is_forwarded_to_a_peer_at_one_block_per_view_timeout()
    {
        var size = SignedCommands(client: 1, first: 1, count: 50).Encoded.Length;
        var replica = new DrivenReplica(spreadAbove: 0, new ReplicaOptions { Limits = DefaultOptions.Limits with { MaxBlockBytes = 4 * size } });

        for (var client = 1; client <= 100; client++)
            replica.Submit(SignedCommands(client, first: 1, count: 50));
        replica.Tick(19);

        Assert.Equal(5 * 4, replica.ForwardsTo(1).Sum(forward => forward.Batches.Length));
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, false)]
    public void Only_members_have_a_share_of_the_mempool(int peer, bool isKept)
    {
        var replica = new DrivenReplica();

        replica.Handle(new ReplicaEvent.CommandsArrived([SignedCommands(client: 1, first: 1)], IsForwarded: true) { ForwardedBy = new ReplicaId(peer) });

        Assert.Equal(isKept, replica.Driver.Replica.Status.OldestPending is not null);
    }

    [Theory]
    [InlineData((int)PeerLanes.Reads, 1, false)]
    [InlineData((int)PeerLanes.Reads, 1_000, true)]
    [InlineData((int)PeerLanes.Whole, 1_000, false)]
    public void A_large_block_of_a_view_change_waits_behind_votes_until_its_view_is_certified(int peer, int commands, bool waits)
    {
        var replica = new DrivenReplica(spreadAbove: 1_000);
        var (self, leader) = (new ReplicaId(2), new ReplicaId(1));
        var proposal = new Proposal(BlockOf(view: 1, SignedCommands(client: 1, first: 1, commands)), null, default);
        replica.Link((PeerLanes)peer);

        var sent = (Effect.Send)replica.Emit(new Effect.Send(leader, new ForwardedProposal(self, proposal))).Single();
        replica.Emit(new Effect.EnteredView(new View(2), self, EntryReason.TimeoutCertificate));
        Assert.Equal(waits ? false : null, sent.IsObsolete?.Invoke());

        replica.Emit(new Effect.EnteredView(new View(3), self, EntryReason.QuorumCertificate));
        Assert.Equal(waits ? true : null, sent.IsObsolete?.Invoke());
    }

    private static Block BlockOf(long view, params CommandBatch[] batches) => DefaultBlock(
        Chain, Epoch.Genesis, new View(view), new Height(view), new ReplicaId(1), Block.GenesisCertificate(Chain), [.. batches], []);

    private static Disseminator LanesOf(Mempool mempool, out LaneContext context, PeerLanes toLeader = PeerLanes.Reads)
    {
        context = new LaneContext(new ReplicaId(2), spreadAbove: 1)
        {
            Committee = SimulatedKeys.Model(4).Committee,
            Timeout = Second,
            Links = new Dictionary<ReplicaId, PeerLanes> { [new ReplicaId(1)] = toLeader },
        };
        return new Disseminator(context, DefaultOptions, mempool, firstNumber: 1);
    }
}

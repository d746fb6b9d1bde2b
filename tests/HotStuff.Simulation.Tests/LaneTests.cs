using HotStuff.Consensus;
using HotStuff.Consensus.Tests;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>Gateways send batches to all replicas, and proposals refer to them.</summary>
public class LaneTests
{
    private const int Batches = 40;
    private const int InBatch = 50;

    private readonly List<Envelope> _sent = [];

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void Each_link_carries_each_batch_once_and_no_view_times_out(string protocol)
    {
        var cluster = Run(protocol, _ => { });

        var carried = _sent.SelectMany(sent => BatchesIn(sent.Message).Select(batch => (sent.To, batch.Key))).ToList();
        Assert.Equal(Batches * (cluster.Replicas.Count - 1), carried.Count);
        Assert.Equal(carried.Count, carried.Distinct().Count());
        Assert.DoesNotContain(_sent, sent => sent.Message is Complaint or PartsRequest);
    }

    [Fact]
    public void Batches_that_wait_when_an_epoch_ends_are_not_sent_again()
    {
        var cluster = Run("chained", started => started.Schedule(Second + TimeSpan.FromMilliseconds(10), () => started.Submit(
            new ReplicaId(0), ModelEpochs.Create(started.Latest.Committee, [.. started.Latest.Committee.Members], "chained"))));

        var spread = _sent.Where(sent => sent.Message is LaneBatch).Select(sent => (sent.To, ((LaneBatch)sent.Message).Segment.Key));
        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
        Assert.Equal(spread.Distinct(), spread);
        Assert.DoesNotContain(_sent, sent => sent.Message is Complaint or PartsRequest);
    }

    [Fact]
    public void A_new_validator_has_the_batches_that_came_before_it_began_its_epoch()
    {
        var cluster = Run("chained", started =>
        {
            started.AddReplicas(1);
            started.Replicas[4].HasLanes = true;
            var usual = started.Latency;
            started.Latency = sent => sent is { ToNode: 4, Message: EpochEnd } ? TimeSpan.FromMilliseconds(5) : usual(sent);
            started.Schedule(Second + TimeSpan.FromMilliseconds(10), () => started.Submit(
                new ReplicaId(0), ModelEpochs.Create(started.Latest.Committee, [.. started.Replicas.Select(one => one.Id)], "chained")));
        });

        Assert.Equal(5, cluster.Latest.Committee.Size);
        Assert.Contains(_sent, sent => sent is { Message: ShortProposal, ToNode: 4 });
        Assert.DoesNotContain(_sent, sent => sent.Message is PartsRequest);
    }

    [Fact]
    public void A_replica_that_is_behind_stores_a_block_that_only_statuses_show_once_its_child_is_certified()
    {
        var committed = Run("fast", started => started.Deliver = sent => sent is not { Message: Proposal or ShortProposal, FromNode: 3 })
            .Replicas[0].Committed;
        var chain = committed.Skip(committed.ToList().FindIndex(block => block.Justify.Statement.Phase == Phase.Status) - 1).ToList();
        var orphans = new Orphans();

        chain.Take(2).ToList().ForEach(block => orphans.Add(new Proposal(block, null, default)));
        Assert.Empty(orphans.NewlyCertified());
        orphans.Add(new Proposal(chain[2], null, default));
        Assert.Equal(chain.Take(2), orphans.NewlyCertified().OrderBy(block => block.Height));
    }

    [Fact]
    public void A_follower_keeps_only_its_latest_early_batches()
    {
        var (early, batch) = (new EarlyBatches(), Commands(client: 1, first: 1));

        for (var number = 1; number <= 5; number++)
            early.Add(new ReplicaId(0), new LaneBatch(number, batch), mostBytes: 2 * batch.Encoded.Length);

        Assert.Equal([4, 5], early.TakeAll().Select(kept => kept.Batch.Number));
        Assert.Empty(early.TakeAll());
    }

    [Fact]
    public void A_batch_that_comes_after_its_commit_is_marked_but_does_not_wait_for_the_next_epoch()
    {
        var replica = Run("chained", _ => { }).Replicas[2];
        var (lanes, waiting) = (replica.Replica.Disseminate(0, 1), Commands(client: 99, first: 1));
        lanes.Peers = _ => PeerLanes.Reads;

        lanes.Receive(new ReplicaId(0), new LaneBatch(1, waiting));
        lanes.Receive(new ReplicaId(0), new LaneBatch(2, replica.CommittedSegments().Last()));

        Assert.Equal([waiting], lanes.OfPeers().SelectMany(arrived => arrived.Segments));
        Assert.Equal(2, lanes.MarksFor(new ReplicaId(1))!.Numbers[0]);
    }

    [Fact]
    public void A_peer_with_a_new_link_gets_the_waiting_batches_before_later_ones()
    {
        var (lanes, late) = (Run("chained", _ => { }).Replicas[2].Replica.Disseminate(0, 1), new ReplicaId(0));
        foreach (var (client, link) in new[] { (91, PeerLanes.Absent), (92, PeerLanes.Reads), (93, PeerLanes.Reads) })
        {
            lanes.Peers = peer => peer == late ? link : PeerLanes.Reads;
            lanes.Offer([Commands(client, first: 1)], ownBytes: 1);
            lanes.Observe([]);
        }

        Assert.All(lanes.Outgoing.GroupBy(sent => sent.To, sent => ((LaneBatch)sent.Message).Number), all => Assert.Equal([1, 2, 3], all));
        Assert.Equal(9, lanes.Outgoing.Count);
    }

    [Fact]
    public void After_a_snapshot_a_gateway_spreads_a_batch_that_its_client_sends_again()
    {
        var cluster = Run("chained", _ => { });
        var (lanes, batch) = (cluster.Replicas[2].Replica.Disseminate(0, 1), Commands(client: 99, first: 1));
        lanes.Peers = _ => PeerLanes.Reads;
        lanes.Offer([batch], ownBytes: 1);

        lanes.Observe([new Effect.Restart(cluster.Replicas[2].Committed[^1])]);
        lanes.Offer([batch], ownBytes: 1);
        lanes.Observe([]);

        Assert.Equal(3, lanes.Outgoing.Count(sent => sent.Message is LaneBatch { Number: 2 }));
    }

    [Fact]
    public void A_replica_that_is_behind_assembles_further_proposals_of_a_leader_whose_blocks_are_certified()
    {
        var cluster = Run("chained", _ => { });
        var (from, _, message, _, _) = _sent.First(sent => sent is { Message: ShortProposal, ToNode: 2 });
        var lanes = cluster.Replicas[2].Replica.Disseminate(0, 1);
        var whole = (ShortProposal)message with { Lanes = [], Order = [], Whole = [] };

        for (var i = 0; i < 9; i++)
            lanes.Receive(from, whole);
        lanes.Settle(cluster.Replicas[2].Committed.Last(block => block.Proposer == from));
        lanes.Receive(from, whole);

        Assert.Equal(5, lanes.Assembled.Count);
    }

    [Theory]
    [InlineData((int)PeerLanes.Reads, 1, false)]
    [InlineData((int)PeerLanes.Reads, 1_000, true)]
    [InlineData((int)PeerLanes.Whole, 1_000, false)]
    public void Only_a_large_forward_waits_behind_votes(int peer, int commands, bool mayWait)
    {
        var lanes = Run("chained", _ => { }).Replicas[2].Replica.Disseminate(spreadAbove: 1_000, 1);
        lanes.Peers = _ => (PeerLanes)peer;

        Assert.Equal(mayWait, lanes.MayWait(new ReplicaId(1), [Commands(client: 1, first: 1, commands)]));
    }

    [Fact]
    public void Leaders_that_wait_for_a_lost_batch_propose_few_empty_blocks()
    {
        var cluster = Run("chained", started => started.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0 });

        Assert.InRange(cluster.Replicas[1].Committed.Count(block => block.IsEmpty), 16, 100);
    }

    [Theory]
    [InlineData("chained", 15_630)]
    [InlineData("fast", 13_069)]
    public void Seeds_that_once_needed_too_many_views_hold(string protocol, int seed) => AssertHolds(protocol, seed, seed);

    [Fact]
    public void A_replica_without_lanes_gets_whole_blocks_and_leads_in_its_turn()
    {
        var cluster = Run("chained", started => started.Replicas[1].HasLanes = false);

        Assert.DoesNotContain(_sent, sent => sent.Message is SpreadMessage && sent.ToNode == 1);
        Assert.Contains(_sent, sent => sent.Message is ShortProposal);
        Assert.Contains(cluster.Replicas[0].Committed, block => block.Proposer.Index == 1 && !block.IsEmpty);
    }

    [Fact]
    public void A_replica_that_a_gateway_leaves_out_asks_the_leader_for_just_these_batches()
    {
        Run("chained", cluster => cluster.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0, ToNode: 2 });

        var parts = _sent.Where(sent => sent.Message is Parts).ToList();
        Assert.NotEmpty(parts);
        Assert.All(parts, sent => Assert.Equal(2, sent.ToNode));
        Assert.All(parts.SelectMany(sent => BatchesIn(sent.Message)), batch => Assert.Equal(0, (int)batch.Client.Value % 4));
    }

    [Fact]
    public void Batches_whose_lane_reaches_nobody_travel_whole() =>
        Run("chained", cluster => cluster.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0 });

    [Fact]
    public void While_nothing_commits_a_peer_gets_one_batch_again_in_each_view_timeout()
    {
        var cluster = Run("chained", started => started.Deliver = sent => sent.Message is not Vote || started.Now > 11 * Second);

        var repeated = _sent.Where(sent => sent is { Message: Effect.PassOn, FromNode: 0, ToNode: 2 });
        var timeouts = 10 * Second / cluster.Options.Pacemaker.BaseTimeout;
        Assert.InRange(repeated.Sum(sent => BatchesIn(sent.Message).Count()), 1, Batches + timeouts);
    }

    [Fact]
    public void A_committed_batch_need_not_leave_any_more_and_is_not_spread_again()
    {
        var cluster = Run("chained", _ => { });
        Assert.All(_sent.Select(sent => sent.Message).OfType<LaneBatch>(), batch => Assert.True(batch.IsObsolete!()));
        _sent.Clear();

        cluster.Submit(new ReplicaId(2), Commands(client: 1, first: 1, InBatch));
        cluster.Run(Second);

        Assert.DoesNotContain(_sent, sent => sent.Message is LaneBatch);
    }

    [Fact]
    public void In_a_long_view_a_voter_renews_its_marks_a_few_times()
    {
        var lanes = Run("chained", _ => { }).Replicas[2].Replica.Disseminate(0, 1);
        lanes.Peers = _ => PeerLanes.Reads;
        lanes.MarksFor(new ReplicaId(1));

        for (var number = 1; number <= 100; number++)
        {
            lanes.Now += TimeSpan.FromMilliseconds(10);
            lanes.Receive(new ReplicaId(0), new LaneBatch(number, Commands(client: number, first: 1)));
        }

        Assert.Equal([2, 4, 6, 8, 10, 12, 14, 16], lanes.Outgoing.Select(sent => ((LaneMarks)sent.Message).Numbers[0]));
    }

    [Theory]
    [InlineData((int)PeerLanes.Reads, 1, 0)]
    [InlineData((int)PeerLanes.Absent, 1, 0)]
    [InlineData((int)PeerLanes.Whole, Batches, Batches)]
    public void Many_batches_that_no_lane_has_any_more_are_forwarded_slowly_to_all_but_released_programs(int peer, int first, int second)
    {
        var lanes = Run("chained", _ => { }).Replicas[2].Replica.Disseminate(0, 1);
        lanes.Peers = _ => (PeerLanes)peer;
        var forward = new Effect.PassOn(new ReplicaId(1), [.. Enumerable.Range(1, Batches).Select(client => Commands(client, first: 1))]);

        Assert.Equal((first, second), (lanes.StillNeeded(forward).Length, lanes.StillNeeded(forward).Length));
    }

    [Fact]
    public void Two_contents_under_one_number_give_no_replica_a_wrong_block()
    {
        var cluster = Run("chained", started => started.Deliver = sent =>
        {
            if (sent is not { Message: LaneBatch { Segment.Count: InBatch } batch, FromNode: 0, ToNode: 2 })
                return true;
            started.Send(sent.From, sent.To, batch with { Segment = Commands(client: 1000 + (int)batch.Segment.Client.Value, first: 1) });
            return false;
        });

        Assert.Contains(_sent, sent => sent.Message is PartsRequest && sent.FromNode == 2);
        Assert.All(cluster.Replicas, replica => Assert.DoesNotContain(Refusal.BadPayload, replica.Refusals.Keys));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(long.MaxValue)]
    public void False_marks_of_one_replica_stop_nobody(long mark) => Run("chained", cluster => cluster.Deliver = sent =>
    {
        if (sent is not { Message: LaneMarks marks, FromNode: 3 } || marks.Numbers[0] == mark)
            return true;
        cluster.Send(sent.From, sent.To, new LaneMarks([mark, mark, mark, mark]));
        return false;
    });

    [Fact]
    public void A_replica_that_gets_no_parts_fetches_the_blocks() =>
        Run("chained", cluster => cluster.Deliver = sent => sent is not { Message: LaneBatch or Parts, ToNode: 2 });

    [Fact]
    public void A_leader_sends_a_part_once_however_often_it_is_asked()
    {
        Run("chained", cluster =>
        {
            cluster.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0, ToNode: 2 };
            cluster.Duplicate = sent => sent.Message is PartsRequest;
        });

        var served = _sent.Select(sent => sent.Message).OfType<Parts>()
            .SelectMany(parts => parts.Positions.Select(at => (parts.Block, at)));
        Assert.NotEmpty(served);
        Assert.Equal(served.Distinct(), served);
    }

    [Fact]
    public void Each_message_is_read_as_it_was_written_and_damaged_ones_throw_nothing()
    {
        var cluster = Run("chained", started => started.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0, ToNode: 2 });
        var messages = _sent.Select(sent => sent.Message).OfType<SpreadMessage>().DistinctBy(message => message.GetType()).ToList();
        var (limits, dice, lanes) = (cluster.Options.Limits, new Dice(1), cluster.Replicas[2].Replica.Disseminate(0, 1));

        Assert.Equal(5, messages.Count);
        foreach (var bytes in messages.Select(message => message.Encode()))
        {
            Assert.Equal(bytes, SpreadMessage.TryDecode(bytes, limits)!.Encode());
            Assert.Null(SpreadMessage.TryDecode((byte[])[.. bytes, 0], limits));
            for (var i = 0; i < 2_000; i++)
            {
                var damaged = bytes[..(dice.Chance(200) ? dice.Between(1, bytes.Length) : bytes.Length)];
                damaged[dice.Below(damaged.Length)] = (byte)dice.Next();
                lanes.Now += Second;
                if (SpreadMessage.TryDecode(damaged, limits) is { } message)
                    lanes.Receive(new ReplicaId(0), message);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void With_lanes_a_cluster_is_safe_and_live_whatever_goes_wrong(string protocol) => AssertHolds(protocol, 1, 12);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void With_lanes_a_cluster_is_safe_and_live_in_more_worlds(string protocol) => AssertHolds(protocol, 13, 100);

    private static void AssertHolds(string protocol, int first, int last) =>
        Assert.Empty(new SeedRange(new WorldSpec { Protocol = protocol, Lanes = true }, first, last).Run().Violations);

    private static IEnumerable<CommandSegment> BatchesIn(object message) => message switch
    {
        LaneBatch batch => [batch.Segment],
        ShortProposal proposal => proposal.Whole,
        Parts parts => parts.Segments,
        Proposal proposal => proposal.Block.Segments,
        Effect.PassOn passOn => passOn.Segments,
        _ => [],
    };

    /// <summary>Client c gives a batch to gateway c modulo 4. Requires that all replicas commit each of them once.</summary>
    private SimulatedCluster Run(string protocol, Action<SimulatedCluster> prepare)
    {
        var cluster = new SimulatedCluster(4, protocol: protocol) { Watch = _sent.Add };
        foreach (var replica in cluster.Replicas)
            replica.HasLanes = true;
        prepare(cluster);
        cluster.Start();
        cluster.Run(Second);
        for (var client = 1; client <= Batches; client++)
        {
            cluster.Submit(new ReplicaId(client % 4), Commands(client, first: 1, InBatch));
            cluster.Run(TimeSpan.FromMilliseconds(1));
        }

        cluster.Run(60 * Second);
        Assert.All(cluster.Replicas, replica => Assert.Equal(Batches, replica.CommittedSegments().Count(batch => batch.Count == InBatch)));
        return cluster;
    }
}

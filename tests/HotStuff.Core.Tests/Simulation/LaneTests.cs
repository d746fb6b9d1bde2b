using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>Gateways send batches to all replicas, and proposals refer to them.</summary>
[Trait("Run", "long")]
public class LaneTests
{
    private const int Batches = 40;
    private const int InBatch = 50;

    private static readonly DriverSettings EveryBatch = new(SpreadAbove: 1, ViewsInTimeout: 0);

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
        var cluster = Run(DefaultProtocol, started => started.Schedule(Second + TimeSpan.FromMilliseconds(10), () => started.Submit(
            new ReplicaId(0), ModelEpochs.Create(started.Latest.Committee, [.. started.Latest.Committee.Validators], DefaultProtocol))));

        var spread = _sent.Where(sent => sent.Message is LaneBatch).Select(sent => (sent.To, ((LaneBatch)sent.Message).Batch.Key));
        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
        Assert.Equal(spread.Distinct(), spread);
        Assert.DoesNotContain(_sent, sent => sent.Message is Complaint or PartsRequest);
    }

    [Fact]
    public void A_new_validator_has_the_batches_that_came_before_it_began_its_epoch()
    {
        var cluster = Run(DefaultProtocol, started =>
        {
            started.AddReplicas(1);
            started.Replicas[4].Settings = EveryBatch;
            var usual = started.Latency;
            started.Latency = sent => sent is { ToNode: 4, Message: EpochEnd } ? TimeSpan.FromMilliseconds(5) : usual(sent);
            started.Schedule(Second + TimeSpan.FromMilliseconds(10), () => started.Submit(
                new ReplicaId(0), ModelEpochs.Create(started.Latest.Committee, [.. started.Replicas.Select(one => one.Id)], DefaultProtocol)));
        });

        Assert.Equal(5, cluster.Latest.Committee.Size);
        Assert.Contains(_sent, sent => sent is { Message: CompactProposal, ToNode: 4 });
        Assert.DoesNotContain(_sent, sent => sent.Message is PartsRequest);
    }

    [Fact]
    public void A_replica_that_is_behind_stores_a_block_that_only_statuses_show_once_its_child_is_certified()
    {
        var committed = Run("fast", started => started.Deliver = sent => sent is not { Message: Proposal or CompactProposal, FromNode: 3 })
            .Replicas[0].Committed;
        var chain = committed.Skip(committed.ToList().FindIndex(block => block.Justify.Statement.Phase == Phase.Status) - 1).ToList();
        var orphans = new Orphans();

        chain.Take(2).ToList().ForEach(block => orphans.Add(new Proposal(block, null, default)));
        Assert.Empty(orphans.NewlyCertified());
        orphans.Add(new Proposal(chain[2], null, default));
        Assert.Equal(chain.Take(2), orphans.NewlyCertified().OrderBy(block => block.Height));
    }

    [Fact]
    public void Leaders_that_wait_for_a_lost_batch_propose_few_empty_blocks()
    {
        var cluster = Run("chained", started => started.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0 });

        Assert.InRange(cluster.Replicas[1].Committed.Count(block => block.IsEmpty), 16, 100);
    }

    [Fact]
    public void A_replica_without_lanes_gets_whole_blocks_and_leads_in_its_turn()
    {
        var cluster = Run(DefaultProtocol, started => started.Replicas[1].Settings = default);

        Assert.DoesNotContain(_sent, sent => sent.Message is DisseminationMessage && sent.ToNode == 1);
        Assert.Contains(_sent, sent => sent.Message is CompactProposal);
        Assert.Contains(cluster.Replicas[0].Committed, block => block.Proposer.Index == 1 && !block.IsEmpty);
    }

    [Fact]
    public void A_replica_that_a_gateway_leaves_out_asks_the_leader_for_just_these_batches()
    {
        Run(DefaultProtocol, cluster => cluster.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0, ToNode: 2 });

        var parts = _sent.Where(sent => sent.Message is Parts).ToList();
        var ofGateway = Enumerable.Range(1, Batches).Where(client => client % 4 == 0).Select(ClientOf).ToList();
        Assert.NotEmpty(parts);
        Assert.All(parts, sent => Assert.Equal(2, sent.ToNode));
        Assert.All(parts.SelectMany(sent => BatchesIn(sent.Message)), batch => Assert.Contains(batch.Client, ofGateway));
    }

    [Fact]
    public void Batches_whose_lane_reaches_no_peer_are_sent_inside_blocks() =>
        Run(DefaultProtocol, cluster => cluster.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0 });

    [Fact]
    public void While_nothing_commits_a_peer_gets_one_batch_again_in_each_view_timeout()
    {
        var cluster = Run("chained", started => started.Deliver = sent => sent.Message is not Vote || started.Now > 11 * Second);

        var repeated = _sent.Where(sent => sent is { Message: Effect.Forward, FromNode: 0, ToNode: 2 });
        var timeouts = 10 * Second / cluster.Options.Pacemaker.BaseTimeout;
        Assert.InRange(repeated.Sum(sent => BatchesIn(sent.Message).Count()), 1, Batches + timeouts);
    }

    [Fact]
    public void A_committed_batch_is_obsolete_and_is_not_disseminated_again()
    {
        var cluster = Run(DefaultProtocol, _ => { });
        Assert.All(_sent.Select(sent => sent.Message).OfType<LaneBatch>(), batch => Assert.True(batch.IsObsolete!()));
        _sent.Clear();

        cluster.Submit(new ReplicaId(2), SignedCommands(client: 1, first: 1, InBatch));
        cluster.Run(Second);

        Assert.DoesNotContain(_sent, sent => sent.Message is LaneBatch);
    }

    [Fact]
    public void Two_contents_under_one_number_give_no_replica_a_wrong_block()
    {
        var cluster = Run(DefaultProtocol, started => started.Deliver = sent =>
        {
            if (sent is not { Message: LaneBatch { Batch.Count: InBatch } batch, FromNode: 0, ToNode: 2 })
                return true;
            started.Send(sent.From, sent.To, batch with { Batch = SignedCommands(client: 1000 + (int)(batch.Number % 1000), first: 1) });
            return false;
        });

        Assert.Contains(_sent, sent => sent.Message is PartsRequest && sent.FromNode == 2);
        Assert.All(cluster.Replicas, replica => Assert.DoesNotContain(Refusal.BadPayload, replica.Refusals.Keys));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(long.MaxValue)]
    public void False_watermarks_of_one_replica_do_not_stop_commits(long mark) => Run(DefaultProtocol, cluster => cluster.Deliver = sent =>
    {
        if (sent is not { Message: LaneWatermarks marks, FromNode: 3 } || marks.Numbers[0] == mark)
            return true;
        cluster.Send(sent.From, sent.To, new LaneWatermarks([mark, mark, mark, mark]));
        return false;
    });

    [Fact]
    public void A_replica_that_gets_no_parts_fetches_the_blocks() =>
        Run(DefaultProtocol, cluster => cluster.Deliver = sent => sent is not { Message: LaneBatch or Parts, ToNode: 2 });

    [Fact]
    public void A_leader_sends_a_part_once_however_often_it_is_asked()
    {
        Run(DefaultProtocol, cluster =>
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
        var cluster = Run(DefaultProtocol, started => started.Deliver = sent => sent is not { Message: LaneBatch, FromNode: 0, ToNode: 2 });
        var messages = _sent.Select(sent => sent.Message).OfType<DisseminationMessage>().DistinctBy(message => message.GetType()).ToList();
        var (limits, dice, replica) = (cluster.Options.Limits, new Dice(1), new DrivenReplica());

        Assert.Equal(5, messages.Count);
        foreach (var bytes in messages.Select(message => message.Encode()))
        {
            Assert.Equal(bytes, DisseminationMessage.TryDecode(bytes, limits)!.Encode());
            Assert.Null(DisseminationMessage.TryDecode((byte[])[.. bytes, 0], limits));
            for (var i = 0; i < 2_000; i++)
            {
                var damaged = bytes[..(dice.Chance(200) ? dice.Between(1, bytes.Length) : bytes.Length)];
                damaged[dice.Below(damaged.Length)] = (byte)dice.Next();
                replica.Now += Second;
                if (DisseminationMessage.TryDecode(damaged, limits) is { } message)
                    replica.Receive(0, message);
            }
        }
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void With_lanes_a_cluster_is_safe_and_live_whatever_goes_wrong(string protocol) => AssertHolds(protocol, 1, 12);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void With_lanes_a_cluster_is_safe_and_live_in_more_simulation_runs(string protocol) => AssertHolds(protocol, 13, 100);

    private static void AssertHolds(string protocol, int first, int last) =>
        Assert.Empty(new SeedRange(DefaultWorld with { Protocol = protocol, Lanes = true }, first, last).Run().Violations);

    private static IEnumerable<CommandBatch> BatchesIn(object message) => message switch
    {
        LaneBatch batch => [batch.Batch],
        CompactProposal proposal => proposal.Whole,
        Parts parts => parts.Batches,
        Proposal proposal => proposal.Block.Batches,
        Effect.Forward forward => forward.Batches,
        _ => [],
    };

    /// <summary>Client c submits a batch to gateway c modulo 4. Requires that all replicas commit each of them once.</summary>
    private SimulatedCluster Run(string protocol, Action<SimulatedCluster> prepare)
    {
        var cluster = new SimulatedCluster(4, DefaultOptions, protocol: protocol) { Watch = _sent.Add };
        foreach (var replica in cluster.Replicas)
            replica.Settings = EveryBatch;
        prepare(cluster);
        cluster.Start();
        cluster.Run(Second);
        for (var client = 1; client <= Batches; client++)
        {
            cluster.Submit(new ReplicaId(client % 4), SignedCommands(client, first: 1, InBatch));
            cluster.Run(TimeSpan.FromMilliseconds(1));
        }

        cluster.Run(60 * Second);
        Assert.All(cluster.Replicas, replica => Assert.Equal(Batches, replica.CommittedBatches().Count(batch => batch.Count == InBatch)));
        return cluster;
    }
}

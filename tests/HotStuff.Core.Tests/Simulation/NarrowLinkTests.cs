using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>What a replica with the default settings sends while its send queues drain slowly.</summary>
public class NarrowLinkTests
{
    private const int DefaultSpreadAbove = 1024 * 1024;

    private static readonly TimerKey ViewTimer = new(TimerKind.View, Epoch.Genesis, new View(1));

    private readonly DrivenReplica _replica = new(DefaultSpreadAbove, viewsInTimeout: 4);
    private int[] _blocked = [];

    public NarrowLinkTests() =>
        _replica.Driver.Queues.Read = peer => _blocked.Contains(peer.Index) ? new(1_000_000, _replica.Now, HasUrgent: true) : default;

    [Fact]
    public void A_forwarded_batch_is_not_repeated_while_its_copy_is_queued()
    {
        _blocked = [1];
        _replica.Submit(SignedCommands(client: 1, first: 1));

        _replica.Tick(100);
        Assert.Single(_replica.ForwardsTo(1));

        _blocked = [];
        _replica.Tick(2);
        Assert.Equal(2, _replica.ForwardsTo(1).Count);
    }

    [Fact]
    public void Repeats_back_off_to_four_view_timeouts()
    {
        _replica.Submit(SignedCommands(client: 1, first: 1));

        var repeatedAt = Enumerable.Range(1, 50).Where(_ =>
        {
            _replica.Effects.Clear();
            _replica.Tick(1);
            return _replica.ForwardsTo(1).Count > 0;
        });

        Assert.Equal([2, 6, 14, 30, 46], repeatedAt.ToList());
    }

    [Fact]
    public void Only_the_first_copy_for_the_leader_goes_ahead_of_votes()
    {
        _replica.Submit(SignedCommands(client: 1, first: 1));
        _replica.Tick(2);

        Assert.Equal([null, false, false, false], _replica.Effects.OfType<Effect.Forward>().Select(sent => sent.IsObsolete?.Invoke()));
    }

    [Fact]
    public void A_complaint_is_repeated_only_to_peers_whose_urgent_messages_have_left()
    {
        _replica.Submit(SignedCommands(client: 1, first: 1));
        _replica.Handle(new ReplicaEvent.TimerFired(ViewTimer));
        _blocked = [1, 3];

        var repeats = _replica.Handle(new ReplicaEvent.TimerFired(ViewTimer with { Kind = TimerKind.Complaint }));

        Assert.Equal([0], repeats.OfType<Effect.Send>().Select(sent => sent.To.Index));
    }

    [Fact]
    public void A_batch_that_would_delay_a_view_on_a_narrow_link_is_disseminated_unless_commits_prove_more_speed()
    {
        var context = new LaneContext(new ReplicaId(2), DefaultSpreadAbove) { Committee = SimulatedKeys.Model(4).Committee, Timeout = Second };
        Assert.Equal((false, true), (context.IsLarge(20_000), context.IsLarge(60_000)));

        context.Speed.Add(100_000_000, context.Now);
        Assert.Equal((false, true), (context.IsLarge(300_000), context.IsLarge(400_000)));

        context.Now += 10 * Second;
        Assert.True(context.IsLarge(60_000));
    }

    [Theory]
    [InlineData(new[] { 0, 1 }, 0, 1)]
    [InlineData(new[] { 0 }, 0, 2)]
    [InlineData(new[] { 0, 1 }, 2, 2)]
    public void A_gateway_leaves_its_lane_only_if_a_quorum_acknowledges_a_large_batch_quickly(int[] peers, int ticks, int inLane)
    {
        _replica.Submit(Large(client: 1));
        var marks = new LaneWatermarks([0, 0, _replica.SentTo<LaneBatch>(3)[0].Number, 0]);
        _replica.Tick(ticks);

        foreach (var peer in peers)
            _replica.Handle(new ReplicaEvent.DisseminationReceived(new ReplicaId(peer), marks));
        _replica.Submit(Large(client: 2));

        Assert.Equal(inLane, _replica.SentTo<LaneBatch>(3).Count);
    }

    [Theory]
    [InlineData(2, 0, true)]
    [InlineData(3, 0, false)]
    [InlineData(4, 1, false)]
    public void A_gateway_times_small_batches_together(int batches, int lagOfFirstPeer, bool staysInLane)
    {
        _replica.Submit(Large(client: 1));
        _replica.Tick(4);
        for (var client = 2; client < 2 + batches; client++)
            _replica.Submit(ThirdOfTimed(client));
        var last = _replica.SentTo<LaneBatch>(3)[^1].Number;

        _replica.Handle(new ReplicaEvent.DisseminationReceived(new ReplicaId(0), new LaneWatermarks([0, 0, last - lagOfFirstPeer, 0])));
        _replica.Handle(new ReplicaEvent.DisseminationReceived(new ReplicaId(1), new LaneWatermarks([0, 0, last, 0])));
        var next = Large(client: 9);
        _replica.Submit(next);

        Assert.Equal(staysInLane, _replica.SentTo<LaneBatch>(3)[^1].Batch == next);
    }

    [Fact]
    public void A_replica_acknowledges_a_lane_whenever_it_has_brought_enough_to_time()
    {
        for (var number = 1; number <= 7; number++)
            _replica.Handle(new ReplicaEvent.DisseminationReceived(new ReplicaId(3), new LaneBatch(number, ThirdOfTimed(number))));

        Assert.Equal([3, 6], _replica.SentTo<LaneWatermarks>(3).Select(marks => marks.Numbers[3]));
    }

    [Fact]
    public void A_replica_that_misses_its_votes_acknowledges_no_lane()
    {
        _replica.Handle(new ReplicaEvent.TimeoutCertificateFormed(new Consensus.Tests.Inputs().GivenUp(view: 9)));

        _replica.Receive(3, new LaneBatch(1, Large(client: 1)));

        Assert.Empty(_replica.SentTo<LaneWatermarks>(3));
    }

    [Fact]
    public void After_a_failed_view_no_timed_speed_counts_for_a_while()
    {
        var speed = new ProvenSpeed();
        speed.AddTimed(2_000_000, TimeSpan.Zero, Second);
        speed.OnViewFailed(Second);

        speed.AddTimed(2_000_000, Second, 2 * Second);
        Assert.Equal(ProvenSpeed.Narrowest, speed.At(2 * Second));

        speed.AddTimed(2_000_000, 40 * Second, 41 * Second);
        Assert.Equal((2_000_000, ProvenSpeed.Narrowest), (speed.At(41 * Second), speed.At(60 * Second)));
    }

    [Theory]
    [InlineData(new[] { 0 }, 20)]
    [InlineData(new[] { 0, 1 }, 1)]
    public void A_lane_waits_for_the_links_to_a_quorum_but_not_for_one_peer(int[] blocked, int sent)
    {
        _blocked = blocked;

        for (var client = 1; client <= 20; client++)
            _replica.Submit(Large(client));

        Assert.Equal(sent, _replica.SentTo<LaneBatch>(3).Count);
    }

    [Fact]
    public void A_lane_counts_as_stalled_only_some_time_after_its_batch_has_left()
    {
        _blocked = [0, 1];
        _replica.Submit(Large(client: 1));
        _replica.Tick(1_000);
        _blocked = [];

        _replica.Tick(8);
        Assert.Empty(_replica.ForwardsTo(3));

        _replica.Tick(100);
        Assert.NotEmpty(_replica.ForwardsTo(3));
    }

    [Fact]
    public void Behind_a_proxy_that_takes_everything_large_batches_are_repeated_late_and_slowly()
    {
        for (var client = 1; client <= 8; client++)
            _replica.Submit(Large(client));

        _replica.Tick(48);
        Assert.Empty(_replica.ForwardsTo(3));

        _replica.Tick(112);
        Assert.InRange(_replica.ForwardsTo(3).Sum(sent => sent.Batches.Length), 1, 4);
    }

    [Fact]
    public void A_queued_batch_is_not_sent_if_another_lane_has_brought_it()
    {
        _blocked = [0, 1, 3];
        CommandBatch[] batches = [Large(client: 1), Large(client: 2), Large(client: 3)];
        foreach (var batch in batches)
            _replica.Submit(batch);

        _replica.Receive(0, new LaneBatch(1, batches[1]));
        _blocked = [];
        _replica.Tick(4);

        Assert.Equal([batches[0], batches[2]], _replica.SentTo<LaneBatch>(3).Select(sent => sent.Batch));
    }

    [Theory]
    [InlineData(new[] { 0 }, 250, 250)]
    [InlineData(new[] { 0, 1 }, 250, 1_600)]
    [InlineData(new[] { 0, 1 }, 2_000, 2_000)]
    public void Views_get_more_time_while_the_links_to_a_quorum_are_full(int[] blocked, int timeout, int milliseconds)
    {
        _blocked = blocked;
        _replica.Submit(Large(client: 1));
        _replica.Tick(2);

        var timer = (Effect.StartTimer)_replica.Emit(new Effect.StartTimer(ViewTimer, TimeSpan.FromMilliseconds(timeout))).Single();

        Assert.Equal(milliseconds, timer.After.TotalMilliseconds);
    }

    private static CommandBatch Large(int client) => SignedCommands(client, first: 1, count: 4_000);

    private static CommandBatch ThirdOfTimed(int client) =>
        SignedCommands(client, first: 1, count: (int)(4_000 * 0.36 * ProvenSpeed.TimedBytes / Large(client).Encoded.Length));
}

using System.Buffers.Binary;
using System.Text;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>The order and timing of frames on a slow link, in virtual time.</summary>
[Trait("Run", "long")]
public sealed class UplinkTests : IDisposable
{
    private const int Megabyte = 1_000_000;

    private static readonly AkkaFrameWriter Envelope = new("akka.tcp://hotstuff@127.0.0.1:1/user/entry");

    private readonly ManualTime _time = new();
    private readonly TransportCounters _counters = new();
    private readonly MemoryStream _arrived = new();
    private readonly SlowUplink _uplink;
    private readonly CatchUpClock _catchUp;

    public UplinkTests() => (_uplink, _catchUp) = (new SlowUplink(Megabyte, _time), new CatchUpClock(_time));

    public void Dispose() => _arrived.Dispose();

    [Fact]
    public void Connections_share_the_bandwidth_and_bytes_arrive_after_their_delay()
    {
        using var far = new MemoryStream();
        Connect(_arrived).SendLater(Frame(Megabyte), Urgency.Lane);
        Connect(far, delayMs: 200).SendLater(Frame(Megabyte), Urgency.Lane);

        Run(199);
        Assert.Equal(0, far.Length);
        Run(801);
        Assert.InRange(_arrived.Length, 480_000, 520_000);
        Assert.InRange(far.Length, 380_000, 420_000);
    }

    [Fact]
    public void A_vote_overtakes_a_megabyte_that_has_begun_to_leave_and_the_megabyte_arrives_whole()
    {
        var (peer, large) = (Connect(_arrived), new OutboundFrame(Manifests.Spread, Frame(Megabyte).Bytes) { Suffix = [1, 2, 3] });
        peer.SendLater(large, Urgency.Lane);
        Run(100);

        peer.Tell(new OutboundFrame(Manifests.Vote, [7]), ActorRefs.NoSender);
        Run(25);
        Assert.Equal([7], Assert.Single(Messages()));

        Run(1_000);
        Assert.Equal(large.Bytes, Messages()[1]);
    }

    [Fact]
    public void An_endpoint_that_another_thread_runs_gets_no_second_fragment_before_it_has_written_the_first()
    {
        var peer = Connect(_arrived);
        peer.Held = [];
        for (var i = 0; i < 5; i++)
        {
            peer.SendLater(Frame(100_000), Urgency.Lane);
            peer.Write(new OutboundFrame(Manifests.Vote, [7]));
            Run(10);
        }

        var fragment = Assert.Single(peer.Held);
        peer.Held = null;
        peer.Write(fragment);
        Run(600);
        Assert.Equal(5, Messages().Count(message => message.Length == 100_000));
    }

    [Fact]
    public void A_frame_that_the_endpoint_has_dropped_holds_up_the_others_only_until_a_heartbeat()
    {
        var peer = Connect(_arrived);
        peer.Held = [];
        peer.SendLater(Frame(1_000), Urgency.Lane);
        peer.Held = null;
        peer.SendLater(Frame(2_000), Urgency.Lane);

        Run(2_000);
        peer.Write(new OutboundFrame(Manifests.Vote, [7]));
        Run(20);

        Assert.Equal([1, 2_000], Messages().Select(message => message.Length));
    }

    [Fact]
    public void The_endpoint_runs_outside_the_lock_of_the_connection_because_it_also_writes_to_others()
    {
        var (peer, isFree) = (Connect(_arrived), false);
        peer.Meanwhile = () =>
        {
            var other = new Thread(() => _ = peer.Queue.Backlog);
            other.Start();
            isFree = other.Join(TimeSpan.FromSeconds(10));
        };

        peer.SendLater(Frame(1_000), Urgency.Lane);

        Assert.True(isFree);
    }

    [Fact]
    public void Blocks_for_a_peer_that_is_behind_go_before_waiting_batches()
    {
        var peer = Connect(_arrived);
        foreach (var (size, urgency) in new[] { (50_001, Urgency.Lane), (50_002, Urgency.Lane), (50_003, Urgency.CatchUp) })
            peer.SendLater(Frame(size), urgency);
        Run(200);

        Assert.Equal([50_001, 50_003, 50_002], Messages().Select(message => message.Length));
    }

    [Fact]
    public void A_peer_that_is_behind_gets_more_of_a_full_link_and_the_others_get_all_of_it_afterwards()
    {
        using var other = new MemoryStream();
        Connect(other).SendLater(Frame(2 * Megabyte), Urgency.Lane);
        Connect(_arrived).SendLater(Frame(Megabyte), Urgency.CatchUp);

        Run(1_000);
        Assert.InRange(other.Length, 150_000, 330_000);
        Run(1_100);
        var before = other.Length;
        Run(500);
        Assert.InRange(other.Length - before, 480_000, 520_000);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public void Observers_that_catch_up_take_no_more_of_a_full_link_than_one_validator(int count)
    {
        var observers = new ObserverNodes([], count);
        Connect(_arrived).SendLater(Frame(2 * Megabyte), Urgency.Lane);
        for (var i = 0; i < count; i++)
            Connect(Stream.Null).SendLater(Frame(2 * Megabyte), Urgency.CatchUp, observers);

        Run(2_000);

        Assert.InRange(_arrived.Length, 0.9 * Megabyte, 1.5 * Megabyte);
    }

    [Fact]
    public void Observers_divide_the_queue_size_of_one_peer()
    {
        var peer = Connect(_arrived);
        for (var i = 0; i < 10; i++)
            peer.SendLater(Frame(Megabyte / 5), Urgency.Lane, new ObserverNodes([], 4));

        Assert.Equal(8, _counters.Unsent);
    }

    [Fact]
    public void Tiny_answers_that_a_peer_does_not_read_take_no_more_memory_than_the_limit()
    {
        var frames = new DeferredFrames(Megabyte, _time);
        var before = GC.GetAllocatedBytesForCurrentThread();

        // The size of the answer to a request for an unknown snapshot.
        while (frames.TryAdd(new OutboundFrame(Manifests.SnapshotResponse, new byte[22]), Urgency.CatchUp, among: null))
            continue;

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, Megabyte / 2, Megabyte);
    }

    [Fact]
    public void A_frame_that_became_obsolete_while_it_waited_is_dropped_and_frees_its_capacity()
    {
        var (peer, isObsolete) = (Connect(_arrived), false);
        peer.SendLater(Frame(50_001), Urgency.Lane);
        peer.SendLater(new(Manifests.Spread, new byte[1_900_000]) { IsObsolete = () => isObsolete }, Urgency.Lane);
        isObsolete = true;
        Run(100);
        foreach (var size in new[] { 100_002, 100_003 })
            peer.SendLater(Frame(size), Urgency.Lane);
        Run(300);

        Assert.Equal([50_001, 100_002, 100_003], Messages().Select(message => message.Length));
    }

    [Fact]
    public void Batches_wait_while_the_kernel_holds_more_than_a_fragment_and_count_as_backlog()
    {
        var peer = Connect(_arrived);
        peer.Queue.UnsentInKernel = () => 60_000;
        peer.SendLater(Frame(50_000), Urgency.Lane);
        Run(100);
        Assert.Equal(new SendBacklog(50_000, TimeSpan.FromMilliseconds(100), HasUrgent: false), peer.Queue.Backlog);

        peer.Queue.UnsentInKernel = () => 0;
        Run(100);
        Assert.Equal((default, 50_000), (peer.Queue.Backlog, Assert.Single(Messages()).Length));
    }

    [Fact]
    public void The_queue_for_a_slow_link_is_bounded_and_dropped_frames_are_counted()
    {
        var peer = Connect(_arrived);
        for (var i = 0; i < 5; i++)
            peer.SendLater(Frame(Megabyte), Urgency.Lane);
        Run(6_000);

        Assert.Equal((2, 3), (Messages().Count, _counters.Unsent));
    }

    [Fact]
    public void Fragments_without_a_beginning_or_beyond_the_limit_make_no_message()
    {
        var fragments = new Fragments();
        byte[] first = [1, 0, 0, 11], middle = [0, 0, 0, 12], last = [2, 0, 0, 13];

        Assert.All([middle, last, first, middle, middle, last], fragment => Assert.Null(fragments.Add(fragment, maxBytes: 3)));
        Assert.All([first, first, middle], fragment => Assert.Null(fragments.Add(fragment, maxBytes: 3)));
        Assert.Equal([11, 12, 13], fragments.Add(last, maxBytes: 3)!.Value.ToArray());
    }

    private static OutboundFrame Frame(int size) =>
        new(Manifests.BlockResponse, [.. Enumerable.Range(0, size).Select(i => (byte)(i % 251))]);

    private Endpoint Connect(Stream below, int delayMs = 0)
    {
        // Without the test's synchronization context, the queue continues inline in each step of the uplink, as it does on the uplink's
        // thread.
        SynchronizationContext.SetSynchronizationContext(null);
        var queue = new PeerSendQueue(2 * Megabyte, Megabyte, _counters, _catchUp, _time);
        _ = queue.RunAsync(_uplink.Connect(below, TimeSpan.FromMilliseconds(delayMs)), CancellationToken.None);
        return new Endpoint(queue);
    }

    private void Run(int milliseconds)
    {
        for (var i = 0; i < milliseconds; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            _uplink.Advance();
        }
    }

    private IEnumerable<AkkaFrame> Frames()
    {
        var bytes = _arrived.ToArray().AsMemory();
        while (bytes.Length >= 4 && BinaryPrimitives.ReadInt32LittleEndian(bytes.Span) is var length && bytes.Length >= 4 + length)
        {
            yield return AkkaFrame.TryParse(bytes.Slice(4, length))!.Value;
            bytes = bytes[(4 + length)..];
        }
    }

    private List<byte[]> Messages()
    {
        var fragments = new Fragments();
        var messages = Frames().Select(frame => Encoding.UTF8.GetString(frame.Manifest.Span) == Manifests.Fragment
            ? fragments.Add(frame.Payload.Span, int.MaxValue)
            : frame.Payload);
        return [.. messages.OfType<ReadOnlyMemory<byte>>().Select(message => message.ToArray())];
    }

    /// <summary>Stands in for Akka.Remote.</summary>
    private sealed class Endpoint(PeerSendQueue queue) : MinimalActorRef
    {
        public PeerSendQueue Queue => queue;

        /// <summary>Collects the frames instead of writing them.</summary>
        public List<OutboundFrame>? Held { get; set; }

        public Action? Meanwhile { get; set; }

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems);

        public override IActorRefProvider Provider => throw new NotSupportedException();

        public void SendLater(OutboundFrame frame, Urgency urgency, ObserverNodes? among = null) => queue.SendLater(this, frame, urgency, among);

        public void Write(OutboundFrame frame) => queue.TrySend(new Outgoing(Envelope.Message(frame.Manifest, frame.Bytes)));

        protected override void TellInternal(object message, IActorRef sender)
        {
            Meanwhile?.Invoke();
            if (Held is null)
                Write((OutboundFrame)message);
            else
                Held.Add((OutboundFrame)message);
        }
    }
}

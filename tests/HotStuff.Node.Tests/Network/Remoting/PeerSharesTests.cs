using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>The consensus mailbox under a flood. Peer 3 floods; a frame's manifest is its label.</summary>
[Trait("Run", "long")]
public sealed class PeerSharesTests : Akka.TestKit.Xunit2.TestKit
{
    private const int MaxMessages = 2_000;
    private const int MaxBytes = 1_000_000;
    private const int Run = ConsensusMailbox.Queue.MaxPeerRun;

    private readonly ConsensusMailbox.Queue _queue;
    private readonly RecordedSource _honest = From(1);
    private readonly RecordedSource _flooder = From(3);

    public PeerSharesTests() => _queue = new ConsensusMailbox.Queue(MaxMessages, MaxBytes, maxClient: 2, MailboxDrops.Of(Sys))
    {
        Observers = () => new ObserverNodes([.. Enumerable.Range(100, 8).Select(index => new ReplicaId(index))], 8),
    };

    [Fact]
    public void All_observers_together_get_the_capacity_of_one_peer()
    {
        foreach (var observer in Enumerable.Range(100, 8))
            Send(From(observer), "observer", times: MaxMessages);
        Send(_honest, "validator", times: MaxMessages);

        Assert.Equal(MaxMessages / 2, Take().Count(label => label == "validator"));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0, false)]
    [InlineData(5_000, true)]
    [InlineData(5_000, false)]
    public void A_flooder_loses_only_its_own_messages_however_many_connections_it_has(int bytes, bool isAuthenticated)
    {
        var connections = Enumerable.Range(0, 100).Select(_ => isAuthenticated ? From(3) : new RecordedSource()).ToList();
        var honest = Enumerable.Range(0, 90).Select(i => $"honest {i}").ToList();
        foreach (var label in honest)
        {
            connections.ForEach(connection => Send(connection, "flood", bytes));
            Send(_honest, label, bytes);
        }

        Assert.Equal(bytes == 0 ? MaxMessages : MaxBytes / bytes, _queue.Count);
        Assert.Equal((101 * honest.Count) - _queue.Count, MailboxDrops.Of(Sys).Peer);
        Assert.Equal(honest, Take().Where(label => label != "flood"));
    }

    [Fact]
    public void Without_overload_the_messages_of_all_peers_keep_their_order_whatever_was_used_before()
    {
        Send(_flooder, "large");
        Take();
        _queue.Charge(TrafficOwner.Of(_flooder), TimeSpan.FromSeconds(1));
        var labels = Enumerable.Range(0, 100).Select(i => $"{i}").ToList();
        for (var i = 0; i < labels.Count; i++)
            Send(i % 3 == 0 ? _honest : _flooder, labels[i]);
        Assert.Equal(labels, Take());
    }

    [Fact]
    public void A_quiet_peer_goes_before_the_backlog_of_a_flooder()
    {
        Send(_flooder, "flood", times: MaxMessages);
        Take(500);
        Send(_honest, "mark");
        Send(_honest, "vote");
        Assert.Equal(["mark", "vote", "flood"], Take(3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Peers_that_wait_get_equal_time_and_all_strangers_count_as_one(bool isAuthenticated)
    {
        var connections = Enumerable.Range(0, 10).Select(_ => isAuthenticated ? From(3) : new RecordedSource()).ToList();
        connections.ForEach(connection => Send(connection, "flood", times: 100));
        Send(_honest, "honest", times: 1_000);
        var used = new Dictionary<string, int> { ["flood"] = 0, ["honest"] = 0 };
        while (used["honest"] < 900 && _queue.TryDequeue(out var envelope))
        {
            var frame = (InboundFrame)envelope.Message;
            var milliseconds = frame.Source == _honest ? 1 : 10;
            _queue.Charge(TrafficOwner.Of(frame.Source), TimeSpan.FromMilliseconds(milliseconds));
            used[frame.Manifest] += milliseconds;
        }

        Assert.InRange(used["flood"], 860, 940);
    }

    [Fact]
    public void A_handshake_neither_waits_for_the_flood_of_another_stranger_nor_is_dropped()
    {
        Send(new RecordedSource(), "flood", times: MaxMessages);
        Send(new RecordedSource(), "hello");
        Assert.Equal(["flood", "hello"], Take(2));
    }

    [Fact]
    public void Strangers_that_reconnect_for_every_message_fill_a_bounded_number_of_queues()
    {
        for (var i = 0; i < MaxMessages; i++)
            Send(new RecordedSource(), "flood");
        Assert.Equal(PeerShares.MaxUnauthenticated, _queue.Count);
    }

    [Fact]
    public void A_connection_keeps_its_order_when_it_becomes_authenticated()
    {
        var connection = new RecordedSource();
        Send(new RecordedSource(), "flood", times: 1_000);
        Take(500);
        Send(connection, "first");
        Send(connection, "second");
        connection.Prove(new IdentityProof(new ReplicaId(1), default, default));
        Send(connection, "third");
        Assert.Equal(["first", "second", "third"], Take(3));
    }

    [Fact]
    public void A_flood_delays_timers_and_clients_by_a_few_messages_only()
    {
        Send(_flooder, "flood", times: MaxMessages);
        Enqueue("timer");
        Enqueue(Commands());
        Enqueue(Commands());
        var taken = Take((2 * Run) + 3);
        Assert.Equal(["commands", "timer", "commands"], taken.Where(label => label != "flood"));
    }

    [Fact]
    public void Forwarded_commands_precede_the_vote_of_their_forwarder_and_leave_the_room_of_clients_free()
    {
        var forwarder = TrafficOwner.Of(_honest);
        for (var i = 0; i < 3; i++)
            Enqueue(Commands() with { Owner = forwarder });
        Send(_honest, "vote");
        Enqueue(Commands());
        Assert.Equal(["forward", "forward", "forward", "vote", "commands"], Take());
    }

    [Fact]
    public void Responses_that_wait_for_the_sync_actor_count_with_their_bytes_against_their_sender()
    {
        for (var i = 0; i < 20; i++)
            Enqueue(new SnapshotResponse(0, new ReplicaId(3), i, new byte[MaxBytes / 10], 0));
        Enqueue(new SnapshotResponse(0, new ReplicaId(1), 0, new byte[MaxBytes / 10], 0));
        Assert.Equal([.. Enumerable.Repeat("response 3", 9), "response 1"], Take());
    }

    [Fact]
    public void Requests_that_wait_for_the_block_server_count_against_their_sender()
    {
        for (var i = 0; i < 20; i++)
            Enqueue(RequestOf(3));
        Enqueue(RequestOf(1));
        Assert.Equal([.. Enumerable.Repeat("request 3", 9), "request 1"], Take());

        BlockServerActor.Serve RequestOf(int peer) =>
            new(new SnapshotRequest(0, new ReplicaId(peer), 0, default, false, 0) { Pages = new byte[MaxBytes / 10] }, Link: null!);
    }

    private static RecordedSource From(int peer) => new() { Peer = new ReplicaId(peer) };

    private static ClientEvent Commands() => new(new ReplicaEvent.CommandsArrived([], IsForwarded: false));

    private void Send(RecordedSource source, string label, int bytes = 0, int times = 1)
    {
        for (var i = 0; i < times; i++)
            Enqueue(new InboundFrame(label, new byte[bytes]) { Source = source });
    }

    private void Enqueue(object message) => _queue.Enqueue(TestActor, new Envelope(message, ActorRefs.NoSender));

    private List<string> Take(int count = int.MaxValue)
    {
        var labels = new List<string>();
        while (labels.Count < count && _queue.TryDequeue(out var envelope))
        {
            labels.Add(envelope.Message switch
            {
                InboundFrame frame => frame.Manifest,
                ClientEvent client => client.Owner is null ? "commands" : "forward",
                SnapshotResponse response => $"response {response.From.Index}",
                BlockServerActor.Serve serve => $"request {serve.Request.From.Index}",
                var local => (string)local,
            });
        }

        return labels;
    }
}

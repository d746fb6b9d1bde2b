using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>The limits of the consensus port. In these tests, the statement of a proof is the name of its key.</summary>
[Trait("Run", "long")]
public sealed class ConnectionShareTests : IAsyncLifetime
{
    private const int MaxConnections = 16;

    private readonly Channel<InboundFrame> _received = Channel.CreateUnbounded<InboundFrame>();
    private readonly List<RawPeer> _peers = [];
    private readonly List<ActorSystem> _systems = [];
    private volatile string? _retired;

    private PeerAddress[] Nodes { get; } = PeerPorts.Replicas(11);

    public Task InitializeAsync()
    {
        Start(Nodes[0]);
        return Task.CompletedTask;
    }

    public Task DisposeAsync()
    {
        _peers.ForEach(peer => peer.Dispose());
        return Task.WhenAll(_systems.Select(system => system.Terminate()));
    }

    [Fact]
    public async Task A_long_frame_before_the_handshake_is_skipped_without_buffering()
    {
        var peer = await ConnectAsync();

        await peer.SendAsync(new byte[InboundConnection.MaxHandshakeBytes + 1], AkkaBytes.Associate(Nodes[1]));

        // A frame that was buffered and parsed would have ended the connection.
        await SendAsync(peer);
    }

    [Fact]
    public void A_flood_from_one_host_evicts_only_its_own_connections() =>
        Assert.Equal("b1", Eviction.OldestOfBusiestHost(["a1", "b1", "c1", "b2"], connection => connection[..1]));

    [Fact]
    public async Task A_validator_keeps_only_its_newest_connections_and_locks_nobody_out()
    {
        for (var i = 0; i < 2 * MaxConnections; i++)
            await AuthenticateAsync(3);

        Assert.Equal(_peers.Count - InboundConnections.MaxPerKey, Refused(TransportRefusal.Displaced));
        await _peers[^3].EndedAsync();
        await SendAsync(_peers[^2]);
        await AuthenticateAsync(1);
    }

    [Fact]
    public async Task Every_validator_has_room_however_low_the_limit_and_however_many_strangers_connect()
    {
        foreach (var node in Nodes[1..].Concat(Nodes[1..]))
            await AuthenticateAsync(node.Replica.Index);
        var validators = _peers.ToList();

        for (var i = 0; i < 2 * MaxConnections; i++)
            await ConnectAsync();

        await Eventually.Holds(() => Refused(TransportRefusal.TooManyConnections) > 0);
        foreach (var validator in validators)
            await SendAsync(validator);
    }

    [Fact]
    public async Task A_replaced_key_evicts_no_connection_of_the_current_key()
    {
        var current = await AuthenticateAsync(1, "new");

        for (var i = 0; i <= InboundConnections.MaxPerKey; i++)
            await AuthenticateAsync(1, "old");

        Assert.Equal(1, Refused(TransportRefusal.Displaced));
        await SendAsync(current);
    }

    [Fact]
    public async Task A_connection_ends_with_its_key_unless_it_has_proved_the_new_one()
    {
        var owner = await AuthenticateAsync(1, "old");
        var thief = await AuthenticateAsync(1, "old");
        (await SendAsync(owner)).Prove(Proof(1, "new"));

        _retired = "old";

        await thief.EndedAsync();
        Assert.Equal(1, Refused(TransportRefusal.NotAPeer));
        await SendAsync(owner);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_connections_from_and_to_a_former_peer_are_closed(bool passesAddressOn)
    {
        var former = await AuthenticateAsync(1);
        var staying = await AuthenticateAsync(2);
        Start(Nodes[1]);
        var ended = new TaskCompletionSource<Address>(TaskCreationOptions.RunContinuationsAsynchronously);
        OutboundConnections.Of(_systems[0]).Ended = address => ended.TrySetResult(address);
        ConsensusSystem.Resolve(_systems[0], Nodes[1]).Tell(new OutboundFrame(Manifests.Inquiry, [1]));
        await _received.Reader.ReadAsync().Soon();

        ConsensusSystem.LetIn(_systems[0], passesAddressOn ? [Nodes[2], Nodes[1] with { Replica = new ReplicaId(20) }] : [Nodes[2]]);

        await former.EndedAsync();
        Assert.Equal(1, Refused(TransportRefusal.NotAPeer));
        Assert.Equal(Nodes[1].Port, (await ended.Task.Soon()).Port);
        await SendAsync(staying);
    }

    private async Task<RawPeer> ConnectAsync()
    {
        _peers.Add(await RawPeer.ConnectAsync(Nodes[0]));
        return _peers[^1];
    }

    /// <summary>Fails unless a message still arrives over the connection.</summary>
    private async Task<IFrameSource> SendAsync(RawPeer peer)
    {
        await peer.SendAsync(AkkaBytes.Message(Nodes[0]));
        return (await _received.Reader.ReadAsync().Soon()).Source!;
    }

    private static IdentityProof Proof(int replica, string key) => new(new ReplicaId(replica), Encoding.UTF8.GetBytes(key), default);

    private long Refused(TransportRefusal reason) => TransportCounters.Of(_systems[0]).Refused(reason);

    private async Task<RawPeer> AuthenticateAsync(int replica, string key = "key")
    {
        var peer = await ConnectAsync();
        await peer.SendAsync(AkkaBytes.Associate(Nodes[replica]));
        (await SendAsync(peer)).Prove(Proof(replica, key));
        return peer;
    }

    private void Start(PeerAddress self)
    {
        var config = ConfigurationFactory.ParseString($$"""
            hotstuff { log-level = off, consensus.max-connections = {{MaxConnections}} }
            akka.remote.transport-failure-detector.heartbeat-interval = 100 ms
            """);
        var system = ConsensusSystem.Start(
            NodeEnvironment.Real,
            NodeSettings.From(config.WithFallback(NodeConfiguration.Reference)),
            self,
            [.. Nodes.Where(node => node != self)],
            Samples.Limits,
            () => int.MaxValue,
            secure: null,
            loggers: [],
            keyOf: proof => Encoding.UTF8.GetString(proof.Statement.Span) is var key && key != _retired ? key : null);
        _systems.Add(system);
        system.ActorOf(Props.Create(() => new Entry(_received.Writer)), ConsensusSystem.EntryActor);
    }

    private sealed class Entry(ChannelWriter<InboundFrame> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TryWrite((InboundFrame)message);
    }
}

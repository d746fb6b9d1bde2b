using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>A member of the management cluster, and an attacker who can connect to its port.</summary>
[Trait("Run", "long")]
public sealed class OpsGateTests : IAsyncLifetime
{
    // Serializers of Akka: 5 membership, 6 selections, 9 publish-subscribe, 16 its small messages, 22 system messages.
    private const string Daemon = "/system/cluster/core/daemon";

    private readonly PeerAddress _member = new(new ReplicaId(0), "127.0.0.1", PeerPorts.Next());
    private readonly PeerAddress _stranger = new(new ReplicaId(1), "127.0.0.1", PeerPorts.Next());
    private OpsSystem _ops = null!;

    public static TheoryData<string, Enum> Strikes => new()
    {
        { "selections in selections", TransportRefusal.Payload },
        { "two messages in one", TransportRefusal.Payload },
        { "settings", TransportRefusal.Payload },
        { "settings for a selection", TransportRefusal.Payload },
        { "router", TransportRefusal.Payload },
        { "published message", TransportRefusal.Payload },
        { "suspend", TransportRefusal.SystemMessage },
        { "numbered", TransportRefusal.SystemMessage },
    };

    public Task InitializeAsync()
    {
        var config = ConfigurationFactory.ParseString("hotstuff.log-level = off").WithFallback(NodeConfiguration.Reference);
        var settings = NodeSettings.From(config);
        _ops = OpsSystem.Start(settings, _member.Host, _member.Port, [$"{_member.Host}:{_member.Port}"], []);
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => _ops.System.Terminate();

    [Theory]
    [MemberData(nameof(Strikes))]
    public async Task Unexpected_messages_are_dropped_undecoded_and_soon_end_the_connection(string attack, Enum reason)
    {
        using var stranger = await MeetAsync();
        var frame = Frame(attack);

        await stranger.SendAsync([.. Enumerable.Repeat(frame, InboundConnection.MaxStrikes)]);

        await stranger.EndedAsync();
        Assert.Equal(InboundConnection.MaxStrikes, TransportCounters.Of(_ops.System).Refused((TransportRefusal)reason));
        Assert.False(_ops.HasEnded);
        using var next = await MeetAsync();
    }

    [Fact]
    public async Task A_quarantine_notice_makes_the_member_rejoin()
    {
        using var stranger = await MeetAsync();
        await stranger.SendAsync(AkkaBytes.Control(5));
        Assert.True(await _ops.RejoinAsync(() => { }).Soon());
    }

    [Fact]
    public async Task Silent_connections_make_room_for_members()
    {
        var silent = new List<RawPeer>();
        for (var i = 0; i < OpsGate.MaxConnections; i++)
            silent.Add(await RawPeer.ConnectAsync(_member));

        using var first = await MeetAsync();
        using var second = await MeetAsync();

        Assert.InRange(TransportCounters.Of(_ops.System).Refused(TransportRefusal.TooManyConnections), 1, 2);
        silent.ForEach(peer => peer.Dispose());
    }

    private static byte[] Nested(int levels)
    {
        byte[] message = [1];
        for (var i = 0; i < levels; i++)
            message = Selection(6, "", message);
        return message;
    }

    private static byte[] Selection(int serializer, string manifest, byte[] message) =>
        AkkaBytes.Bytes(1, AkkaBytes.Bytes(1, message), AkkaBytes.Number(2, serializer), AkkaBytes.Text(3, manifest));

    private byte[] Frame(string attack) => attack switch
    {
        "selections in selections" => Message(6, "", Nested(2_000)),
        "two messages in one" => Message(6, "", [.. Selection(16, "RWHB", []), .. Selection(6, "", Nested(3))]),
        "settings" => Message(16, "CF", "a{a{a{"u8.ToArray()),
        "settings for a selection" => Message(6, "", Selection(16, "CF", "a{a{a{"u8.ToArray())),
        "router" => Message(5, "Akka.Cluster.Routing.ClusterRouterPool, Akka.Cluster", [1]),
        "published message" => Message(9, "E", [1]),
        "suspend" => Message(22, "", [1], sequence: 0),
        "numbered" => Message(5, "HB", [], sequence: 7),
        _ => throw new ArgumentException(attack, nameof(attack)),
    };

    private byte[] Message(int serializer, string manifest, byte[] payload, long sequence = -1) =>
        AkkaBytes.Message(
            _member, Daemon, serializer: serializer, manifest: manifest, payload: payload, sequence: sequence, system: OpsSystem.Name);

    private async Task<RawPeer> MeetAsync()
    {
        var stranger = await RawPeer.ConnectAsync(_member);
        await stranger.SendAsync(AkkaBytes.Associate(_stranger, OpsSystem.Name));
        Assert.Equal(OpsSystem.Name, AkkaFrame.TryParse(await stranger.ReceiveAsync())?.Origin?.System);
        return stranger;
    }
}

using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Network.Tests;

/// <summary>Two replicas that authenticate each other over loopback.</summary>
public sealed class PeersOverTheNetworkTests : IAsyncLifetime
{
    private readonly List<ActorSystem> _systems = [];
    private readonly PeerAddress[] _replicas = PeerPorts.Replicas(2);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    [Fact]
    public async Task Two_replicas_authenticate_each_other_and_do_so_again_after_a_restart()
    {
        var a = Start(0);
        var b = Start(1);
        a.Meet(b.Address);
        b.Meet(a.Address);
        await Eventually.Holds(() => a.LinkTo(1)?.Proven == true && b.LinkTo(0)?.Proven == true);
        Assert.Equal((a.LinkTo(1)!.Own, b.LinkTo(0)!.Own), (b.LinkTo(0)!.Expected, a.LinkTo(1)!.Expected));

        await b.System.Terminate();
        b = Start(1);
        b.Meet(a.Address);
        await Eventually.Holds(() => b.LinkTo(0)?.Proven == true && a.LinkTo(1)!.Expected == b.LinkTo(0)!.Own);
        Assert.Equal(a.LinkTo(1)!.Own, b.LinkTo(0)!.Expected);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_starting_replica_authenticates_during_a_flood_of_handshakes_forged_in_its_name()
    {
        var a = Start(0);
        a.Meet(_replicas[1]);
        using var stop = new CancellationTokenSource();
        var flood = ForgeAsync(stop.Token);
        await Eventually.Holds(() => a.Counters.Refused(LinkRefusal.BadSignature) > 50);

        var b = Start(1);
        b.Meet(a.Address);
        await Eventually.Holds(() => a.LinkTo(1)?.Proven == true && b.LinkTo(0)?.Proven == true);

        await stop.CancelAsync();
        await flood;
    }

    /// <summary>Sends handshakes in the name of replica 1 to replica 0, over one connection after the other.</summary>
    private async Task ForgeAsync(CancellationToken stop)
    {
        var hello = new Hello(new ReplicaId(1), new ReplicaId(0), 1, 2, Hello.CurrentVersion, Samples.Bytes(1));
        var frame = WireEncoder.Encode(hello);
        var message = AkkaBytes.Message(_replicas[0], manifest: frame.Manifest, payload: frame.Bytes);
        while (!stop.IsCancellationRequested)
        {
            using var socket = await RawPeer.ConnectAsync(_replicas[0]);
            try
            {
                await socket.SendAsync(AkkaBytes.Associate(_replicas[1]));
                while (!stop.IsCancellationRequested)
                {
                    await socket.SendAsync([.. Enumerable.Repeat(message, 20)]);
                    await Task.Delay(TimeSpan.FromMilliseconds(5), CancellationToken.None);
                }
            }
            catch (SocketException)
            {
                // Disconnected: continue with a new connection.
            }
        }
    }

    private Node Start(int replica)
    {
        var self = _replicas[replica];
        var settings = NodeSettings.From(ConfigurationFactory.ParseString("hotstuff.log-level = off").WithFallback(NodeConfiguration.Reference));
        var system = ConsensusSystem.Start(settings, self, [_replicas[1 - replica]], Samples.Limits, []);
        _systems.Add(system);
        return new Node(system, self);
    }

    private sealed class Node(ActorSystem system, PeerAddress address)
    {
        private volatile PeersSnapshot _peers = PeersSnapshot.Empty;

        public ActorSystem System => system;

        public PeerAddress Address => address;

        public LinkCounters Counters { get; } = new();

        public void Meet(PeerAddress other)
        {
            var peers = system.ActorOf(PeersActor.Props(new PeersActor.Setup(
                Samples.Committee,
                new FakeSigner(address.Replica.Index),
                FakeSigner.Verify,
                [other],
                peer => ConsensusSystem.Resolve(system, peer),
                new MemoryStore(Samples.Chain),
                Counters)));
            Action<PeersSnapshot> seen = snapshot => _peers = snapshot;
            system.ActorOf(Props.Create(() => new Entry(peers, seen)), ConsensusSystem.EntryActor);
        }

        public PeerLink? LinkTo(int replica) => _peers.Find(new ReplicaId(replica));
    }

    private sealed class Entry(IActorRef peers, Action<PeersSnapshot> seen) : UntypedActor
    {
        protected override void PreStart() => peers.Tell(new PeersActor.Subscribe(Self));

        protected override void OnReceive(object message)
        {
            if (message is PeersChanged changed)
                seen(changed.Peers);
            else if (message is InboundFrame frame && Samples.Decoder.Decode(frame, out _) is { } decoded)
                peers.Tell(decoded is Hello hello ? hello with { Source = frame.Source } : decoded);
        }
    }
}

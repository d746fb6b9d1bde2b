using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

/// <summary>A validator's system on loopback, and an observer with raw sockets.</summary>
public sealed class ObserverNodeGateTests : IAsyncLifetime
{
    private static readonly ObserverNodes Observers = new([new ReplicaId(1), new ReplicaId(2)], 2);

    private readonly PeerAddress[] _nodes = PeerPorts.Replicas(2);
    private readonly Channel<InboundFrame> _received = Channel.CreateUnbounded<InboundFrame>();
    private ActorSystem _validator = null!;

    public Task InitializeAsync()
    {
        var config = ConfigurationFactory.ParseString("hotstuff.log-level = off").WithFallback(NodeConfiguration.Reference);
        _validator = ConsensusSystem.Start(
            NodeEnvironment.Real, NodeSettings.From(config), _nodes[0], [_nodes[1]], Samples.Limits, () => int.MaxValue, null, [], () => Observers);
        _validator.ActorOf(Props.Create(() => new Entry(_received.Writer)), ConsensusSystem.EntryActor);
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => _validator.Terminate();

    [Fact]
    public async Task Only_an_observers_requests_reach_the_mailbox()
    {
        using var observer = await AuthenticateAsync();
        string[] allowed =
        [
            Manifests.Inquiry, Manifests.BlockRequest, Manifests.RangeRequest, Manifests.SnapshotRequest, Manifests.Hello, Manifests.LinkProof,
            Manifests.Checksums,
        ];

        await observer.SendAsync([.. Manifests.WithAnnounced.Select(manifest => AkkaBytes.Message(_nodes[0], manifest: manifest))]);

        Assert.Equal(allowed, await ReceiveAsync(allowed.Length));
    }

    [Fact]
    public async Task An_observer_that_keeps_opening_connections_loses_its_oldest()
    {
        using var first = await AuthenticateAsync();
        using var second = await AuthenticateAsync();
        using var third = await AuthenticateAsync();

        Assert.Equal(1, TransportCounters.Of(_validator).Refused(TransportRefusal.Displaced));
        await first.EndedAsync();
        await second.SendAsync(AkkaBytes.Message(_nodes[0], manifest: Manifests.Inquiry));
        Assert.Equal([Manifests.Inquiry], await ReceiveAsync(1));
    }

    [Fact]
    public void A_flooding_observer_is_limited_for_a_second_and_takes_nothing_from_another()
    {
        var time = new ManualTime();
        var gate = new ObserverNodeGate(time);
        const int Limit = ObserverNodeGate.OwnPerSecond + (ObserverNodeGate.SharedPerSecond / 2);

        Assert.Equal((Limit, Limit, 0), (Admitted(1), Admitted(2), Admitted(1)));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(Limit, Admitted(1));

        int Admitted(int observer) => Enumerable.Range(0, 1000).Count(_ => gate.TryCount(new ReplicaId(observer), Observers));
    }

    [Fact]
    public void An_observers_long_frame_is_dropped() => Assert.False(ObserverNodeGate.Allows(Manifests.Inquiry, 1 << 20));

    private async Task<RawPeer> AuthenticateAsync()
    {
        var peer = await RawPeer.ConnectAsync(_nodes[0]);
        await peer.SendAsync(AkkaBytes.Associate(_nodes[1]), AkkaBytes.Message(_nodes[0], manifest: Manifests.LinkProof));
        (await NextAsync()).Source!.Prove(new IdentityProof(_nodes[1].Replica, default, default));
        return peer;
    }

    private Task<InboundFrame> NextAsync() => _received.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20));

    private async Task<List<string>> ReceiveAsync(int count)
    {
        var manifests = new List<string>();
        while (manifests.Count < count)
            manifests.Add((await NextAsync()).Manifest);
        return manifests;
    }

    private sealed class Entry(ChannelWriter<InboundFrame> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TryWrite((InboundFrame)message);
    }
}

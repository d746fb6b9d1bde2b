using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Akka.Remote's endpoints can log each message that they send and receive, which shows the path that it took.</summary>
public sealed class AkkaEndpointTests : ActorTests
{
    private readonly PeerAddress[] _replicas = PeerPorts.Replicas(2);
    private readonly ConcurrentQueue<string> _lines = new();

    [Fact]
    public void Every_kind_of_message_passes_the_endpoints_of_Akka_Remote_at_every_priority()
    {
        using var sender = Start(_replicas[0], _replicas[1]);
        using var recipient = Start(_replicas[1], _replicas[0]);
        var peer = ConsensusSystem.Resolve(sender, _replicas[1]);
        var frames =
            from manifest in Manifests.WithAnnounced.Except([Manifests.Fragment])
            from urgency in Enum.GetValues<Urgency>()
            select new OutboundFrame(manifest, [(byte)urgency]) { Urgency = urgency };

        Assert.All(frames, frame => Assert.Equal((1, 1), Send(peer, frame)));
    }

    [Fact]
    public void Each_fragment_leaves_through_an_endpoint_and_the_whole_message_arrives_through_one()
    {
        using var sender = Start(_replicas[0], _replicas[1]);
        using var recipient = Start(_replicas[1], _replicas[0]);
        var peer = ConsensusSystem.Resolve(sender, _replicas[1]);
        peer.Tell(new OutboundFrame(Manifests.Vote, [0]), ActorRefs.NoSender);
        ExpectMsg<InboundFrame>().Source!.Prove(new IdentityProof(_replicas[0].Replica, default, Signature.None));

        // The first fragment has 10,800 bytes, and the second at least half as many.
        Assert.Equal((2, 1), Send(peer, new OutboundFrame(Manifests.BlockResponse, new byte[15_000])));
    }

    /// <summary>Returns how many messages the endpoints have sent and received for a frame.</summary>
    private (int Sent, int Received) Send(IActorRef peer, OutboundFrame frame)
    {
        _lines.Clear();
        peer.Tell(frame, ActorRefs.NoSender);
        var arrived = ExpectMsg<InboundFrame>();
        Assert.Equal(frame.Manifest, arrived.Manifest);
        Assert.Equal(frame.Bytes, arrived.Bytes.ToArray());
        return (Count(nameof(OutboundFrame)), Count(nameof(InboundFrame)));

        int Count(string type) => _lines.Count(line => line.Contains(type, StringComparison.Ordinal));
    }

    private ActorSystem Start(PeerAddress self, PeerAddress peer)
    {
        var config = ConfigurationFactory.ParseString("""
            hotstuff.log-level = debug
            akka.remote { log-sent-messages = on, log-received-messages = on }
            """);
        var settings = NodeSettings.From(config.WithFallback(NodeConfiguration.Reference));
        var system = ConsensusSystem.Start(settings, self, [peer], ChainOptions.Default.Limits, []);
        system.ActorOf(Props.Create<RecordingActor>((Action<object>)TestActor.Tell), ConsensusSystem.EntryActor);
        system.EventStream.Subscribe(new LogRecorder(TestActor, _lines), typeof(Debug));
        return system;
    }

    /// <summary>Records on the thread that logs, so a message's lines are there before the message arrives.</summary>
    private sealed class LogRecorder(IActorRef parent, ConcurrentQueue<string> lines) : MinimalActorRef
    {
        public override ActorPath Path { get; } = parent.Path / "log";

        public override IActorRefProvider Provider => ((IInternalActorRef)parent).Provider;

        protected override void TellInternal(object message, IActorRef sender) => lines.Enqueue($"{message}");
    }
}

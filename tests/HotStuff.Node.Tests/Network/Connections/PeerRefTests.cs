using System.Text;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Network.Tests;

public sealed class PeerRefTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly PeerRef _peer;

    public PeerRefTests() => _peer = new PeerRef((IInternalActorRef)TestActor, OutboundConnections.Of(Sys), _time, Window, maxBytes: 10_000);

    private long Unsent => TransportCounters.Of(Sys).Unsent;

    [Fact]
    public void Before_there_is_a_connection_bytes_are_bounded_and_dropped_frames_are_counted()
    {
        for (var i = 0; i < 10; i++)
            Tell(3_000);
        Assert.Equal(3, Received());
        Assert.Equal(7, Unsent);
    }

    [Fact]
    public void While_challenges_back_off_only_handshakes_dial()
    {
        var link = new Link(new PeerAddress(new ReplicaId(1), "localhost", 1), _peer, default, HostRuntime.Default);
        Assert.True(link.IsRetryDue(Backoff.ForPeers(31, PeersActor.HelloInterval)));
        Tell(1);
        Assert.Equal(0, Received());

        _peer.Tell(new OutboundFrame(Manifests.Hello, [1]), ActorRefs.NoSender);
        _peer.Tell(new OutboundFrame(Manifests.LinkProof, [1]), ActorRefs.NoSender);
        link.EndBackoff();
        Tell(1);
        Assert.Equal(3, Received());
    }

    [Fact]
    public void Many_small_frames_are_bounded_too()
    {
        for (var i = 0; i < 1_000; i++)
            Tell(1);
        Assert.InRange(Received(), 10, 50);
    }

    [Fact]
    public void One_frame_is_handed_on_in_each_window_however_long_it_is()
    {
        for (var window = 1; window <= 3; window++)
        {
            Tell(1_000_000);
            Tell(1);
            Assert.Equal(1, Received());
            Assert.Equal(window, Unsent);
            _time.Advance(Window + TimeSpan.FromMilliseconds(1));
        }
    }

    [Fact]
    public void An_envelope_of_any_kind_and_length_reads_back()
    {
        var envelope = new AkkaFrameWriter(_peer.Path.ToSerializationFormat());
        foreach (var manifest in Manifests.All)
        {
            foreach (var size in new[] { 0, 1, 127, 128, 20_000 })
            {
                var frame = AkkaFrame.TryParse(envelope.Message(manifest, [.. Enumerable.Range(0, size).Select(i => (byte)i)]).Memory);
                Assert.Equal(AkkaFrameKind.Message, frame!.Value.Kind);
                Assert.Equal(_peer.Path.ToSerializationFormat(), Encoding.UTF8.GetString(frame.Value.Recipient.Span));
                Assert.Equal((WireSerializer.WireIdentifier, manifest), (frame.Value.SerializerId, Encoding.UTF8.GetString(frame.Value.Manifest.Span)));
                Assert.Equal(Enumerable.Range(0, size).Select(i => (byte)i), frame.Value.Payload.ToArray());
                Assert.True(frame.Value is { IsSystem: false, Sender.IsEmpty: true });
            }
        }
    }

    [Fact]
    public void An_envelope_has_the_bytes_that_Akka_Remote_writes()
    {
        var to = new PeerAddress(new ReplicaId(1), "127.0.0.1", 5054);
        var envelope = new AkkaFrameWriter($"akka.tcp://{ConsensusSystem.Name}@127.0.0.1:5054/user/replica");
        Assert.Equal(AkkaBytes.Message(to), envelope.Message(Manifests.Vote, [1, 2, 3]).ToByteArray());
    }

    private void Tell(int size) => _peer.Tell(new OutboundFrame(Manifests.Vote, new byte[size]), ActorRefs.NoSender);

    private int Received() => ReceiveWhile<OutboundFrame>(TimeSpan.FromSeconds(3), TimeSpan.Zero, frame => (OutboundFrame)frame).Count;
}

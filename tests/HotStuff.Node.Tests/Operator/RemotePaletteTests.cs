using Akka.Actor;
using Akka.Remote;
using HotStuff.Cluster;

namespace HotStuff.Operator.Tests;

/// <summary>The commands that show connections.</summary>
[Trait("Run", "long")]
public sealed class RemotePaletteTests : PaletteTest
{
    [Fact]
    public async Task Connections_show_which_peer_is_unreachable()
    {
        var lines = await LinesAsync("remote connections");

        Assert.Equal(["akka.tcp://hotstuff@127.0.0.1:5056  no", "2 of 3 are reachable"], lines[^2..]);
    }

    [Fact]
    public async Task Stats_show_the_counters_of_the_transport()
    {
        var counters = TransportCounters.Of(Node.ConsensusSystem);
        counters.CountSent(70);
        counters.CountReceived(50);
        counters.Count(TransportRefusal.Forged);
        counters.Count(TransportRefusal.Malformed);

        Assert.Equal(
            """[{"system":"hotstuff","bytesSent":70,"bytesReceived":50,"framesUnsent":0,"rejections":2}]""",
            (await ResultAsync("remote stats")).Data.ToJsonString());
    }

    [Fact]
    public async Task The_tail_prints_a_disconnection_and_leaves_no_actor_behind()
    {
        var peer = Address.Parse("akka.tcp://hotstuff@127.0.0.1:5056");
        await using (var tail = Assert.IsType<LineStream>(await AnswerAsync("remote tail")).Lines.GetAsyncEnumerator())
        {
            Assert.True(await tail.MoveNextAsync());

            Node.ConsensusSystem.EventStream.Publish(new DisassociatedEvent(peer.WithPort(5054), peer, inbound: false));

            Assert.True(await tail.MoveNextAsync().Soon());
            Assert.EndsWith($" {peer} is disconnected", tail.Current, StringComparison.Ordinal);
        }

        await Eventually.Holds(() => ActorTree.Paths(Node.ConsensusSystem, "/user").ToArray() is [_]);
    }
}

using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using HotStuff.Cluster;

namespace HotStuff.Network.Tests;

public sealed class LinkLogTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly Address Peer = new("akka.tcp", "hotstuff", "b.example", 1);

    [Fact]
    public void The_first_reasons_of_each_outage_are_logged_once_each()
    {
        var log = Sys.ActorOf(LinkLog.Props([Peer]));
        Sys.EventStream.Subscribe(TestActor, typeof(Info));

        Fail("ababcdef");
        log.Tell(new AssociatedEvent(Peer, Peer, inbound: false));
        log.Tell(new DisassociatedEvent(Peer, Peer, inbound: false));
        Fail("a");

        string[] lines = [.. "abcd".Select(reason => $"not reachable: {reason}"), "connected", "disconnected", "not reachable: a"];
        foreach (var line in lines)
            Assert.Equal($"peer b.example:1 {line}", $"{ExpectMsg<Info>().Message}");

        void Fail(string reasons)
        {
            foreach (var reason in reasons)
                log.Tell(new AssociationErrorEvent(new IOException($"{reason}"), Peer, Peer, inbound: false, LogLevel.DebugLevel));
        }
    }
}

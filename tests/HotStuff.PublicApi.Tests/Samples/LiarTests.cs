using HotStuff.TestKit;

namespace Auctions.Tests;

public sealed class LiarTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void A_leader_that_equivocates_is_caught_and_the_bid_stands()
    {
        using var cluster = ActorCluster.Start(() => new AuctionHouse());
        var liar = cluster.Leader;
        cluster.Subscribe<EvidenceFound>(TestActor);

        cluster.MarkByzantine(liar, ByzantineBehaviour.Equivocate);
        var lot = cluster.Send(new OpenLot("vase", LeastCents: 100, Seconds: 60)).WaitForResponse();
        cluster.Send(new PlaceBid(lot.Id, 200)).WaitForResponse();

        ExpectMsg<EvidenceFound>(evidence => evidence.Culprit == liar);
        Assert.Equal(lot with { Cents = 200 }, cluster.Read(new GetLot(lot.Id)).WaitForResponse());
    }
}

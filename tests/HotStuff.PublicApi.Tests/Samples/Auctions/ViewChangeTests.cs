using HotStuff.TestKit;

namespace Auctions.Tests;

public sealed class ViewChangeTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void A_bid_wins_although_the_leader_is_cut_off()
    {
        using var cluster = ActorCluster.Start(() => new AuctionHouse(), new() { Authorities = ["alpha", "beta"] });
        var lot = cluster.As("alpha").Send(new OpenLot("vase", LeastCents: 100, Seconds: 10)).WaitForResponse();
        var leader = cluster.Leader;
        cluster.Subscribe<ViewEntered>(TestActor);

        cluster.Partition(leader);
        lot = cluster.As("beta").Send(new PlaceBid(lot.Id, 200)).WaitForResponse();
        FishForMessage<ViewEntered>(entered => entered.AfterTimeout && entered.Leader != leader);

        cluster.Heal();
        cluster.Advance(TimeSpan.FromSeconds(15));
        cluster.AdvanceUntilSameState();
        Assert.Equal(lot with { Buyer = "beta", IsClosed = true }, cluster.As("alpha").Read(new GetLot(lot.Id)).WaitForResponse());
    }
}

using HotStuff.Client;
using HotStuff.TestKit;
using HotStuff.Typed;

namespace Auctions.Tests;

public sealed class AuctionUserTests
{
    [Fact]
    public async Task A_lot_names_its_seller_and_its_bidder_as_their_members_have_authenticated_them()
    {
        await using var chain = new InMemoryClient(new AuctionHouse());
        var (alpha, beta) = (new TypedClient(chain.As("alpha")), new TypedClient(chain.As("beta")));
        var lot = await alpha.ForUser("ann").SendAsync(new OpenLot("vase", LeastCents: 100, Seconds: 3600));

        lot = await beta.ForUser("ann").SendAsync(new PlaceBid(lot.Id, 200));

        Assert.Equal(("alpha/ann", "beta/ann"), (lot.Seller, lot.Bidder));
        await Assert.ThrowsAsync<RefusedException>(() => beta.ForUser("ann").SendAsync(new PlaceBid(lot.Id, 300, "bob")));
        await Assert.ThrowsAsync<HotStuffClientException>(() => beta.SendAsync(new PlaceBid(lot.Id, 300, "alpha/ann")));
    }
}

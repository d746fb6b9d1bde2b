using System.Net;
using System.Net.Http.Json;
using HotStuff.TestKit;
using Microsoft.AspNetCore.Mvc.Testing;

namespace Auctions.Tests;

public sealed class WebApiTests
{
    [Fact]
    public async Task A_bid_below_the_least_price_is_a_conflict()
    {
        await using var host = new WebApplicationFactory<AuctionHouse>().WithWebHostBuilder(web => web.UseTestChain());
        var http = host.CreateClient();
        var opened = await http.PostAsJsonAsync("/lots", new OpenLot("vase", LeastCents: 100, Seconds: 3600));
        var lot = await opened.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Lot>();

        var response = await http.PostAsJsonAsync("/bids", new PlaceBid(lot!.Id, "ann", Cents: 50));

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
    }
}

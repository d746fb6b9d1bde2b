using System.Net;
using HotStuff.TestKit;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Auctions.Tests;

public sealed class WebApiTests
{
    [Fact]
    public async Task A_bid_below_the_least_price_is_a_conflict()
    {
        await using var host = new WebApplicationFactory<AuctionHouse>().WithWebHostBuilder(web => web.UseTestChain());
        var http = host.CreateClient();
        // The API has its own JSON options, in which enums are names.
        var json = host.Services.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
        var opened = await http.PostAsJsonAsync("/lots", new OpenLot("vase", LeastCents: 100, Seconds: 3600), json);
        var lot = await opened.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Lot>(json);

        var response = await http.PostAsJsonAsync("/bids", new PlaceBid(lot!.Id, Cents: 50), json);

        Assert.Equal(HttpStatusCode.Conflict, response.StatusCode);
    }
}

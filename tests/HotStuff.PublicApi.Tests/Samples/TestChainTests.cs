using Auctions;
using HotStuff.Client;
using HotStuff.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

namespace HotStuff.Samples.Tests;

public sealed class TestChainTests
{
    [Fact]
    public async Task Web_hosts_run_side_by_side_without_files_and_share_a_chain_only_on_request()
    {
        using var folder = new TemporaryDirectory();
        await using var chain = new InMemoryClient(new AuctionHouse());
        await using var factory = new WebApplicationFactory<AuctionHouse>();
        var (alpha, beta, apart) = (Start(chain.As("alpha")), Start(chain.As("beta")), Start(null));

        var lot = await (await alpha.PostAsJsonAsync("/lots", new OpenLot("vase", 100, 3600))).Content.ReadFromJsonAsync<Lot>();

        Assert.Equal("alpha", (await beta.GetFromJsonAsync<Lot>($"/lots/{lot!.Id}"))!.Seller);
        Assert.Equal(404, (int)(await apart.GetAsync($"/lots/{lot.Id}")).StatusCode);
        Assert.Equal("Healthy", await apart.GetStringAsync("/health"));
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));

        HttpClient Start(IHotStuffClient? client) =>
            factory.WithWebHostBuilder(web => web.UseContentRoot(folder.Path).UseTestChain(client)).CreateClient();
    }
}

using System.Net;
using HotStuff.Client;
using HotStuff.Hosting;
using HotStuff.TestKit;
using HotStuff.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;

namespace HotStuff.PrivateValues.Tests;

/// <summary>Runs the code of docs/build/private-values.md.</summary>
[Trait("Run", "long")]
public sealed class ManualTests
{
    [Fact]
    public void The_code_of_the_page_is_in_this_file()
    {
        var own = Checkout.Read("tests/HotStuff.PublicApi.Tests/PrivateValues/ManualTests.cs").Split('\n').Select(line => line.Trim());
        var blocks = Checkout.Read("docs/build/private-values.md").Split("```csharp").Skip(1).Select(block => block.Split("```")[0]).ToList();

        Assert.NotEmpty(blocks);
        Assert.Equal(["using HotStuff.PrivateValues;"], blocks.SelectMany(block => block.Split('\n')).Select(line => line.Trim()).Except(own));
    }

    [Fact]
    public async Task The_unit_test_passes()
    {
        var chain = new InMemoryClient(new Offers());
        var hosts = new TestPrivateValues();
        var seller = await hosts.StartAsync(chain.As("seller"));
        var buyer = await hosts.StartAsync(chain.As("buyer"));

        var price = await seller.ShareJsonAsync(new Price(1250, "EUR"), ["buyer"]);
        await new TypedClient(chain.As("seller")).SendAsync(new Offer(Guid.NewGuid(), "buyer", price));
        await hosts.DeliverAsync();

        Assert.Equal(1250, (await buyer.OpenJsonAsync<Price>(price)).Cents);
    }

    [Fact]
    public async Task The_rules_pass_a_price_on()
    {
        var (chain, hosts, order) = (new InMemoryClient(new Offers()), new TestPrivateValues(), Guid.NewGuid());
        var (seller, buyer) = (await hosts.StartAsync(chain.As("seller")), await hosts.StartAsync(chain.As("buyer")));
        var bank = await hosts.StartAsync(chain.As("bank"));
        var price = await seller.ShareJsonAsync(new Price(1250, "EUR"), ["buyer"]);
        await new TypedClient(chain.As("seller")).SendAsync(new Offer(order, "buyer", price));

        await new TypedClient(chain.As("buyer")).SendAsync(new Assign(order, From: "buyer", To: "bank"));
        await hosts.DeliverAsync();

        Assert.Equal(1250, (await bank.OpenJsonAsync<Price>(price)).Cents);
        Assert.True((await Assert.ThrowsAsync<RefusedException>(() => buyer.OpenAsync(price))).Is(PrivateValueProblem.ValueErased));
    }

    [Fact]
    public async Task The_routes_share_a_price_with_its_buyer_and_can_be_retried()
    {
        var chain = new InMemoryClient(new Offers());
        await using var alpha = await StartAsync(chain.As("alpha"));
        await using var beta = await StartAsync(chain.As("beta"));
        await using var gamma = await StartAsync(chain.As("gamma"));
        var path = $"/offers/{Guid.NewGuid()}";

        for (var attempt = 0; attempt < 2; attempt++)
            (await alpha.GetTestClient().PutAsJsonAsync($"{path}?buyer=beta", new Price(1250, "EUR"))).EnsureSuccessStatusCode();

        Assert.Equal(new Price(1250, "EUR"), await beta.GetTestClient().GetFromJsonAsync<Price>(path));
        Assert.Equal(HttpStatusCode.Forbidden, (await gamma.GetTestClient().GetAsync(path)).StatusCode);
        Assert.Equal("%PDF", await (await alpha.GetTestClient().PostAsync("/echo", new StringContent("%PDF"))).Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task In_production_an_anonymous_caller_shares_nothing()
    {
        await using var alpha = await StartAsync(new InMemoryClient(new Offers()).As("alpha"), "Production");

        Assert.Equal(HttpStatusCode.Forbidden, (await alpha.GetTestClient().PostAsync("/echo", new StringContent("%PDF"))).StatusCode);
    }

    private static async Task<WebApplication> StartAsync(InMemoryClient member, string environment = "Development")
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Services.AddTypedReplica<Offers>().AddPrivateValues();
        builder.WebHost.UseTestServer().UseTestChain(member);
        var app = builder.Build();
        app.UseRefusals<OfferProblem>(_ => 409);
        app.MapPut("/offers/{order}", async (Guid order, string buyer, Price price, PrivateValueClient values, TypedClient chain) =>
        {
            var shared = await values.ShareJsonAsync(price, readers: [buyer], request: $"{order}");
            await chain.SendAsync(new Offer(order, buyer, shared), request: $"{order}");
        });
        app.MapGet("/offers/{order}", async (Guid order, PrivateValueClient values, TypedClient chain) =>
            await values.OpenJsonAsync<Price>(await chain.ReadAsync(new GetPrice(order))));
        app.MapPost("/echo", async (HttpRequest request, PrivateValueClient values) =>
        {
            var document = await values.ShareAsync(request.Body, PrivateValueClient.AllMembers);
            return Results.File(await values.OpenAsync(document), "application/pdf");
        });
        await app.StartAsync();
        return app;
    }

    public sealed record Price(long Cents, string Currency);
    public sealed record Offer(Guid Order, string Buyer, PrivateValue Price) : ICommand;
    public sealed record Assign(Guid Order, string From, string To) : ICommand;
    public sealed record GetPrice(Guid Order) : IQuery<PrivateValue>;
    public enum OfferProblem { WrongReaders, IdInUse, NotFound }

    public sealed class Offers : TypedStateMachine
    {
        private readonly Table<Guid, PrivateValue> _prices = new("prices");
        private readonly PrivateValueTable _values = new();

        public void Apply(Offer offer)
        {
            Refuse(offer.Price.Readers is not [var reader] || reader != FindChainOwner(offer.Buyer)?.Id, OfferProblem.WrongReaders);
            Refuse(_prices.ContainsKey(offer.Order), OfferProblem.IdInUse);
            _prices[offer.Order] = offer.Price;
        }

        public void Apply(Assign assign)
        {
            var price = _prices[assign.Order];
            _values.Grant(price, assign.To);
            _values.Revoke(price, assign.From);
        }

        public PrivateValue Query(GetPrice get)
        {
            Refuse(!_prices.TryGetValue(get.Order, out var price), OfferProblem.NotFound);
            return price;
        }
    }
}

using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using HotStuff.Hosting;
using HotStuff.Typed.Tests.Post;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

/// <summary>The feed and the copy over HTTP show records as the web API does, and not as they are stored.</summary>
[Trait("Run", "long")]
public sealed class FeedFieldTests
{
    private readonly InMemoryClient _chain = new(new Parcels());

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Commands_results_and_rows_have_the_fields_of_the_API(bool hasReplica)
    {
        await using var host = await StartAsync(hasReplica);
        using var response = await host.Http.PostAsJsonAsync("/ship", new { parcel = new { items = new[] { new { name = "tea" } } } });
        var ofApi = await response.Content.ReadAsStringAsync();

        var (change, update) = (await FirstAsync(host, "/changes?after=0", "Ship"), await FirstAsync(host, "/copy", "update"));

        Assert.Equal("""{"items":[{"name":"tea","quantity":1}],"note":null,"isInsured":true,"perItem":100}""", ofApi);
        Assert.All(
            [change["command"]!["parcel"], change["answer"], change["rows"]![0]!["row"], update["rows"]![0]!["row"]],
            parcel => Assert.Equal(ofApi, parcel!.ToJsonString()));
    }

    [Fact]
    public async Task A_row_whose_computed_property_throws_keeps_its_defaults_and_ends_no_stream()
    {
        await using var host = await StartAsync(hasReplica: false);
        await new TypedClient(_chain).SendAsync(new Ship(new Parcel([])));

        var change = await FirstAsync(host, "/changes?after=0", "Ship");

        Assert.Equal("""{"items":[],"isInsured":true}""", change["rows"]![0]!["row"]!.ToJsonString());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_host_without_the_types_maps_neither_the_feed_nor_the_copy_and_names_the_line_to_write(bool hasUntypedReplica)
    {
        var builder = WebApplication.CreateSlimBuilder();
        (hasUntypedReplica ? builder.Services.AddHotStuffReplica<KeyValueStore>() : builder.Services).AddTypedClient();
        await using var app = builder.Build();

        Assert.All([() => app.MapChanges("/changes"), () => app.MapCopy("/copy")], (Action map) => Assert.Contains(
            "AddTypedClient<TStateMachine>()", Assert.Throws<InvalidOperationException>(map).Message, StringComparison.Ordinal));
    }

    private static async Task<JsonNode> FirstAsync(WebHost host, string route, string type)
    {
        await using var stream = await host.Http.GetStreamAsync(new Uri(route, UriKind.Relative)).Soon();
        return JsonNode.Parse((await SseParser.Create(stream).EnumerateAsync().FirstAsync(item => item.EventType == type).Soon()).Data)!;
    }

    /// <summary>Takes only the types from the registrations, because the chain is in memory.</summary>
    private async Task<WebHost> StartAsync(bool hasReplica)
    {
        var registered = hasReplica ? new ServiceCollection().AddTypedReplica<Parcels>() : new ServiceCollection().AddTypedClient<Parcels>();
        await using var provider = registered.BuildServiceProvider();
        var records = provider.GetRequiredService<FeedJson>();
        return await WebHost.StartAsync(_chain, add: services => services.AddSingleton(records), map: app =>
        {
            app.MapPost("/ship", (Ship ship, TypedClient post) => post.SendAsync(ship));
            app.MapCopy("/copy").AllowAnonymous();
        });
    }
}

using System.Collections.Immutable;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class UnreadableBodyTests
{
    private const string Valid = """{"tender":{"number":"4","type":"card"},"items":["tea"],"tags":{"a":["b"]},"notes":[null]}""";

    [Theory]
    [InlineData("/baskets")]
    [InlineData("/basket-controller")]
    public async Task Keys_may_have_any_order_and_no_body_causes_a_server_error(string route)
    {
        await using var host = await StartAsync();
        (string Right, string Wrong)[] mistakes =
        [
            (",\"type\":\"card\"", ""), ("\"card\"", "\"cash\""), ("\"card\"", "null"), ("\"card\"", "1e99"), ("\"4\"", "\"\""),
            ("\"tea\"", "null"), ("\"b\"", "null"), ("[\"b\"]", "null"), ("tea", @"\ud800"), ("items", @"\ud800"), ("number", "$ref"),
            ("\"4\"", "\"0\""), (Valid, "null"), (Valid, new string('[', 1000)),
        ];

        Assert.Equal(200, await PostAsync(host, route, Valid));
        foreach (var (right, wrong) in mistakes)
            Assert.Equal((right, wrong, 400), (right, wrong, await PostAsync(host, route, Valid.Replace(right, wrong, StringComparison.Ordinal))));
        Assert.InRange(await PostAsync(host, route, Valid, charset: "none"), 400, 415);
    }

    [Theory]
    [InlineData("/baskets")]
    [InlineData("/document")]
    [InlineData("/basket-controller")]
    public async Task A_body_that_is_invalid_in_its_charset_is_refused_for_that_reason(string route)
    {
        await using var host = await StartAsync();
        var json = Valid.Replace("tea", "Käse", StringComparison.Ordinal);
        var (latin1, utf16) = (Encoding.Latin1.GetBytes(json), Encoding.Unicode.GetPreamble().Concat(Encoding.Unicode.GetBytes(json)).ToArray());

        Assert.Matches($"^400 .*not valid UTF-8 at byte {json.IndexOf('ä', StringComparison.Ordinal)}", await SendAsync(latin1, charset: null));
        Assert.Matches("^400 .*not valid UTF-8 at byte 0", await SendAsync(utf16, charset: null));
        Assert.Matches("^400 .*not valid UTF-8", await SendAsync([.. "{\"items\":[\""u8, 0xc3], "utf-8"));
        Assert.Matches("^(400 .*not valid US-ASCII|415)", await SendAsync(latin1, "us-ascii"));
        Assert.Matches("^200 .*Käse", await SendAsync(Encoding.Unicode.GetBytes(json), "utf-16"));
        // Letters of several bytes straddle the buffers.
        Assert.Matches("^200 .*€€", await SendAsync(Encoding.UTF8.GetBytes(json.Replace("ä", new string('€', 50_000), StringComparison.Ordinal)), null));

        async Task<string> SendAsync(byte[] body, string? charset)
        {
            using var content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json", charset) } };
            using var response = await host.Http.PostAsync(new Uri(route, UriKind.Relative), content);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
    }

    [Fact]
    public async Task Half_of_a_surrogate_pair_in_a_body_is_refused_for_that_reason()
    {
        await using var host = await StartAsync();
        using var content = new StringContent(Valid.Replace("tea", @"\ud800", StringComparison.Ordinal), Encoding.UTF8, "application/json");

        using var response = await host.Http.PostAsync(new Uri("/baskets", UriKind.Relative), content);

        Assert.Contains("surrogate", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_is_a_collection_may_contain_null_only_where_its_parameter_allows_it()
    {
        await using var host = await StartAsync();
        (string Route, string Json, int Status)[] cases =
        [
            ("/array", """["a"]""", 200), ("/array", "[null]", 400), ("/nullable", "[null]", 200), ("/grouped", "[null]", 400),
            ("/dictionary", """{"a":["b"]}""", 200), ("/dictionary", """{"a":null}""", 400), ("/dictionary", """{"a":[null]}""", 400),
            ("/basket-controller/all", $"[{Valid}]", 200), ("/basket-controller/all", "[null]", 400), ("/filtered?tags=a", Valid, 200),
        ];

        foreach (var (route, json, status) in cases)
            Assert.Equal((route, json, status), (route, json, await PostAsync(host, route, json)));
    }

    [Fact]
    public async Task A_host_can_allow_null_elements_in_its_own_types()
    {
        await using var host = await StartAsync(rejectNullElements: false);

        Assert.Equal(200, await PostAsync(host, "/baskets", Valid.Replace("\"tea\"", "null", StringComparison.Ordinal)));
        Assert.Equal(200, await PostAsync(host, "/array", "[null]"));
    }

    [Fact]
    public async Task The_same_exception_from_a_route_stays_a_server_error()
    {
        await using var host = await StartAsync();

        Assert.Equal(500, await PostAsync(host, "/broken", Valid));
    }

    private static Task<WebHost> StartAsync(bool rejectNullElements = true) =>
        WebHost.StartAsync(new InMemoryClient(new Old.Shop()), map: Map, rejectNullElements: rejectNullElements);

    private static void Map(WebApplication app)
    {
        app.MapPost("/array", (string[] names) => names.Length);
        app.MapPost("/nullable", (string?[] names) => names.Length);
        app.MapPost("/grouped", ([AsParameters] WebCards request) => request.Cards.Length);
        app.MapPost("/dictionary", (Dictionary<string, List<string>> tags) => tags.Count);
        app.MapPost("/filtered", ([FromQuery] string[] tags, WebBasket basket) => basket);
        app.MapPost("/baskets", (WebBasket basket) => basket);
        app.MapPost("/document", (JsonElement document) => document);
        app.MapPost("/broken", (WebBasket basket) => basket with { Tender = new WebCard("") });
    }

    private static async Task<int> PostAsync(WebHost host, string route, string json, string charset = "utf-8")
    {
        using var content = new StringContent(json, new MediaTypeHeaderValue("application/json", charset));
        using var response = await host.Http.PostAsync(new Uri(route, UriKind.Relative), content);
        return (int)response.StatusCode;
    }
}

[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(WebCard), "card")]
public abstract record WebTender;

public sealed record WebCard(string Number) : WebTender
{
    public string Number { get; } = Number switch
    {
        "" => throw new ArgumentException("It is empty.", nameof(Number)),
        "0" => throw new System.ComponentModel.DataAnnotations.ValidationException("No card has it."),
        _ => Number,
    };
}

public sealed record WebBasket(WebTender Tender, ImmutableArray<string> Items, ImmutableSortedDictionary<string, string[]> Tags, string?[] Notes);

public sealed record WebCards(ImmutableArray<WebCard> Cards);

[ApiController]
[Route("basket-controller")]
public sealed class BasketController : ControllerBase
{
    [HttpPost]
    public WebBasket Post(WebBasket basket) => basket;

    [HttpPost("all")]
    public int PostAll(IEnumerable<WebBasket> baskets) => baskets.Sum(basket => basket.Items.Length);
}

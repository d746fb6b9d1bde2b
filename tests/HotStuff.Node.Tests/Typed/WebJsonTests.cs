using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed partial class WebJsonTests
{
    private const string Valid = """{"size":"Large","at":"2027-03-01T10:00:00Z","cents":7}""";

    [Theory]
    [InlineData("/minimal")]
    [InlineData("/controller")]
    public async Task Routes_reject_the_json_that_replicas_reject(string route)
    {
        await using var host = await WebHost.StartAsync(new InMemoryClient(new Old.Shop()));
        (string Right, string Wrong)[] mistakes =
        [
            ("\"Large\"", "\"Small, Large\""), ("\"Large\"", "1"), ("\"Large\"", "\"1\""), (":00Z", ":00"),
            (",\"cents\":7", ""), (":7", ":7,\"later\":1"), (":7", ":7,\"cents\":8"), (Valid, ""),
        ];

        Assert.Equal((200, "Large "), await PostAsync(host, route, Valid));
        Assert.Equal((200, "Large "), await PostAsync(host, route, Valid.Replace("\"cents\":7", "\"Cents\":\"7\"", StringComparison.Ordinal)));
        foreach (var (right, wrong) in mistakes)
        {
            var (status, body) = await PostAsync(host, route, Valid.Replace(right, wrong, StringComparison.Ordinal));
            Assert.True(status == 400 && !body.Contains("Did you mean", StringComparison.Ordinal), $"{wrong}: {status} {body}");
        }
    }

    [Theory]
    [InlineData("/minimal", "k1", "k1")]
    [InlineData("/minimal", "\"k1\"", "k1")]
    [InlineData("/minimal", "\"\"", "")]
    [InlineData("/controller", "\"k\\\"1\"", "k\"1")]
    public async Task A_quoted_and_a_bare_idempotency_key_are_the_same(string route, string header, string key)
    {
        await using var host = await WebHost.StartAsync(new InMemoryClient(new Old.Shop()));
        host.Http.DefaultRequestHeaders.TryAddWithoutValidation("Idempotency-Key", header);

        Assert.Equal((200, $"Large {key}"), await PostAsync(host, route, Valid));
    }

    [Theory]
    [InlineData("/minimal", "header Idempotency-Key", "200 400 403 409 413 422 500 503 default")]
    [InlineData("/controller", "header Idempotency-Key", "200 400 403 409 413 422 500 503 default")]
    [InlineData("/changes", "query after, query afterNumber, query positionEvents", "200 400 403 410 default")]
    public async Task The_openapi_document_has_the_header_and_the_errors(string path, string parameter, string statuses)
    {
        await using var host = await WebHost.StartAsync(new InMemoryClient(new Old.Shop()));

        var document = JsonElement.Parse(await host.Http.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative)));

        var route = document.GetProperty("paths").GetProperty(path).EnumerateObject().Single().Value;
        Assert.Equal(parameter.Split(", "), route.GetProperty("parameters").EnumerateArray().Select(one => $"{one.GetProperty("in")} {one.GetProperty("name")}"));
        Assert.Equal(statuses, string.Join(' ', route.GetProperty("responses").EnumerateObject().Select(one => one.Name).Order(StringComparer.Ordinal)));
        var booking = document.GetProperty("components").GetProperty("schemas");
        Assert.Equal("""["Small","Large"]""", JsonSerializer.Serialize(booking.GetProperty("Size").GetProperty("enum")));
        Assert.Equal("date-time", $"{booking.GetProperty("Booking").GetProperty("properties").GetProperty("at").GetProperty("format")}");
    }

    [Fact]
    public async Task Results_and_problems_have_open_schemas_with_types_that_client_generators_know()
    {
        await using var host = await WebHost.StartAsync(
            new InMemoryClient(new Old.Shop()), map: app => app.MapPost("/quotes", (Quote quote) => new Price(quote.Count, 1)));

        var schemas = JsonNode.Parse(await host.Http.GetStringAsync("/openapi/v1.json"))!["components"]!["schemas"]!;

        Assert.Equal(["Quote"], schemas.AsObject().Where(one => one.Value!["additionalProperties"] is JsonValue).Select(one => one.Key));
        Assert.Equal("string boolean", $"{Of("ProblemDetails", "code")["type"]} {Of("ProblemDetails", "mayHaveRun")["type"]}");
        Assert.Equal("integer true", $"{Of("Price", "cents")["type"]} {Of("Quote", "user")["readOnly"]}");
        Assert.Contains("string", $"{Of("Price", "serial")["type"]}", StringComparison.Ordinal);

        JsonNode Of(string type, string property) => schemas[type]!["properties"]![property]!;
    }

    [Fact]
    public async Task A_struct_needs_the_properties_and_gets_the_defaults_that_a_class_does()
    {
        await using var host = await WebHost.StartAsync(new InMemoryClient(new Old.Shop()), map: app =>
        {
            app.MapPost("/class", (LineClass[] lines) => lines);
            app.MapPost("/struct", (Line?[] lines) => lines);
        });
        string[] properties = ["\"item\":\"tea\"", "\"price\":0", "\"note\":\"a\"", "\"count\":0", "\"size\":null", "\"isGift\":true"];

        foreach (var missing in properties)
        {
            var json = $"[{{{string.Join(',', properties.Except([missing]))}}}]";
            var (expected, actual) = (await PostAsync(host, "/class", json), await PostAsync(host, "/struct", json));
            Assert.Equal(expected.Status, actual.Status);
            if (actual.Status == 200)
                Assert.Equal(expected.Body, actual.Body);
        }

        var schemas = JsonElement.Parse(await host.Http.GetStringAsync("/openapi/v1.json")).GetProperty("components").GetProperty("schemas");
        Assert.Equal("""["item","price"]""", JsonSerializer.Serialize(schemas.GetProperty("Line").GetProperty("required")));
    }

    [Theory]
    [InlineData(typeof((int, int)), """{"item1":1,"item2":2}""", ",\"item2\":2")]
    [InlineData(typeof(Line), """{"item":"a","price":1,"count":1,"size":null}""", ",\"price\":1")]
    [InlineData(typeof(Pack), """{"count":2}""", "\"count\":2")]
    public void Generated_contracts_reject_an_incomplete_struct(Type type, string json, string missing)
    {
        var web = new JsonSerializerOptions(JsonSerializerDefaults.Web) { TypeInfoResolver = Generated.Default };
        TypedJson.Align(web);
        var incomplete = json.Replace(missing, "", StringComparison.Ordinal);

        Assert.NotNull(JsonSerializer.Deserialize(json, type, web));
        Assert.Throws<JsonException>(() => JsonSerializer.Deserialize(incomplete, type, web));
    }

    [Fact]
    public void Generated_contracts_give_a_struct_its_defaults_only_for_absent_properties()
    {
        var web = new JsonSerializerOptions(JsonSerializerDefaults.Web) { TypeInfoResolver = Generated.Default };
        TypedJson.Align(web);

        Assert.Equal(new Line("a", 1, null), JsonSerializer.Deserialize<Line>("""{"item":"a","price":1}""", web));
        Assert.Equal(new Line("a", 1, null, 0, null), JsonSerializer.Deserialize<Line>("""{"item":"a","price":1,"count":0,"size":null}""", web));
        Assert.Equal(2, JsonSerializer.Deserialize<Pack>("""{"count":2}""", web).Count);
    }

    [Fact]
    public void A_web_API_requires_an_init_property_unless_it_is_nullable()
    {
        var web = new JsonSerializerOptions(JsonSerializerDefaults.Web);
        TypedJson.Align(web);

        Assert.Equal(1, JsonSerializer.Deserialize<IncompleteRequestTests.Price>("""{"cents":1}""", web)!.Cents);
        var problem = Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<IncompleteRequestTests.Price>("{}", web));
        Assert.Contains("'cents'", problem.Message, StringComparison.Ordinal);
    }

    private static async Task<(int Status, string Body)> PostAsync(WebHost host, string route, string json)
    {
        using var content = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await host.Http.PostAsync(new Uri(route, UriKind.Relative), content);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private sealed record Quote(int Count, string? User = null) : ICommand<Price>, IUserRequest;

    private sealed record Price(long Cents, [property: JsonNumberHandling(JsonNumberHandling.WriteAsString)] long Serial);

    private sealed record LineClass(
        string Item, [property: JsonPropertyName("price")] long Cents, string? Note, int Count = 1, Old.Size? Size = Old.Size.Large, bool IsGift = false);

    private readonly record struct Line(
        string Item, [property: JsonPropertyName("price")] long Cents, string? Note, int Count = 1, Old.Size? Size = Old.Size.Large, bool IsGift = false);

    private readonly record struct Pack(int Count = 1)
    {
        public required int Count { get; init; } = Count;
    }

    [JsonSourceGenerationOptions(IncludeFields = true)]
    [JsonSerializable(typeof(Pack))]
    [JsonSerializable(typeof(Line))]
    [JsonSerializable(typeof((int, int)))]
    private sealed partial class Generated : JsonSerializerContext;
}

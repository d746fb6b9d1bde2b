using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

/// <summary>A host without AddStrictJson.</summary>
[Trait("Run", "long")]
public sealed class StrictRequestTests
{
    private const string Valid = """{"to":{"street":"a","floor":1},"size":{"item1":2,"item2":3},"tags":["x"],"days":["2027-01-01T10:00:00Z"],"cents":4}""";

    private enum Speed { Usual, Fast }

    [Theory]
    [InlineData("\"cents\":4", "\"cent\":4", "cent")]
    [InlineData(",\"cents\":4", "", "cents")]
    [InlineData("\"cents\":4", "\"cents\":4,\"cents\":5", "cents")]
    [InlineData(",\"floor\":1", "", "floor")]
    [InlineData(",\"item2\":3", "", "item2")]
    [InlineData("\"a\"", "null", "street")]
    [InlineData("\"x\"", "null", "tags")]
    [InlineData(":00Z", ":00", "days")]
    [InlineData("\"cents\":4", "\"cents\":4,\"until\":\"2027-01-01T10:00:00\"", "until")]
    public async Task A_request_that_would_be_read_with_another_value_is_rejected_and_the_property_is_named(string right, string wrong, string name)
    {
        await using var host = await StartAsync();

        Assert.Equal((200, "a 1 (2, 3) x 4 Usual"), await PostAsync(host, "deliver", Valid));
        var (status, problem) = await PostAsync(host, "deliver", Valid.Replace(right, wrong, StringComparison.Ordinal));

        Assert.Equal(400, status);
        Assert.Contains(name, $"{JsonNode.Parse(problem)!["detail"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_part_is_strict_as_a_whole_body_too()
    {
        await using var host = await StartAsync();

        Assert.Equal((200, "7"), await PostAsync(host, "part", """{"grams":7}"""));
        Assert.Equal(400, (await PostAsync(host, "part", "{}")).Status);
    }

    [Fact]
    public async Task The_hosts_other_types_and_its_enums_stay_as_they_are()
    {
        await using var host = await StartAsync();

        Assert.Equal((200, """{"count":0,"name":null,"speed":1}"""), await PostAsync(host, "other", """{"speed":1,"unknown":true,"secret":"x"}"""));
        Assert.Equal((200, "a 1 (2, 3) x 4 Fast"), await PostAsync(host, "deliver", Valid.Replace("\"cents", "\"speed\":1,\"cents", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_openapi_document_describes_a_request()
    {
        await using var host = await StartAsync();
        using var http = host.HttpOf(token: null);

        var schema = (await http.GetFromJsonAsync<JsonNode>("openapi/v1.json"))!["components"]!["schemas"]![nameof(Deliver)]!;

        Assert.Equal("date-time", $"{schema["properties"]!["until"]!["format"]}");
        Assert.Contains("cents", schema["required"]!.AsArray().GetValues<string>());
    }

    private static Task<UsersHost> StartAsync() => UsersHost.StartAsync(
        builder => builder.Services.AddOpenApi(),
        app =>
        {
            app.MapPost("/part", (Weight weight) => $"{weight.Grams}");
            app.MapPost("/deliver", (Deliver one) => $"{one.To.Street} {one.To.Floor} {one.Size} {one.Tags[0]} {one.Cents} {one.Speed}");
            app.MapPost("/other", (Other other) => other);
            app.MapOpenApi();
        },
        hasTokens: false);

    private static async Task<(int Status, string Body)> PostAsync(UsersHost host, string route, string json)
    {
        using var http = host.HttpOf(token: null);
        using var body = new StringContent(json, null, "application/json");
        using var response = await http.PostAsync(new Uri(route, UriKind.Relative), body);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private sealed class Place(string street, int floor)
    {
        public string Street { get; } = street;

        public int Floor { get; } = floor;
    }

    private sealed record Deliver(
        Place To, (int Width, int Height) Size, string[] Tags, DateTimeOffset[] Days, DateTimeOffset? Until = null, Speed Speed = Speed.Usual)
        : ICommand
    {
        public long Cents { get; init; }
    }

    private sealed record Weight(int Grams);

    private sealed record Weigh(Weight[] Weights) : ICommand;

    private sealed record Other(int Count, string Name, Speed Speed)
    {
        public readonly string Secret = "hidden";
    }
}

using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace HotStuff.Typed.Tests.Forms;

public sealed record Sell(string Item, long Cents, int Count = 1, DateTimeOffset? Until = null, bool IsGift = false) : ICommand
{
    public override string ToString() => $"{Item} {Cents} {Count} {Until:HH} {IsGift}";
}

public sealed record Line(string Item, long Cents);

public sealed record SellAll(IList<Line> Lines) : ICommand
{
    public int Discount { get; init; }

    public override string ToString() => $"{Lines.Sum(line => line.Cents)} {Discount}";
}

public sealed record Reprice([FromRoute] string Item, [FromQuery(Name = "n")] int Count, long Cents) : ICommand;

public record struct Refund : ICommand
{
    public long Cents { get; set; }
}

public sealed record Offer(decimal Price, DayOfWeek Day) : ICommand;

public sealed record Filter(string Item, long Cents);

/// <summary>Requests in forms and query strings.</summary>
[Trait("Run", "long")]
public sealed class StrictFieldTests
{
    private const string Valid = "item=tea&cents=100&count=2&until=2027-01-01T10:00:00Z&isGift=true";

    [Theory]
    [InlineData("api/form")]
    [InlineData("api/query?")]
    [InlineData("plain/any")]
    [InlineData("plain/any?")]
    [InlineData("form")]
    [InlineData("query?")]
    public async Task A_request_that_would_be_bound_with_another_value_is_rejected(string route)
    {
        await using var host = await StartAsync();
        (string Right, string Wrong)[] mistakes =
        [
            ("cents=", "cent="), ("&cents=100", ""), ("cents=100", "cents="), ("cents=100", "cents=many"), ("cents=100", "cents=100&cents=1"),
            ("item=tea&", ""), ("item=tea", "item=tea&item=rum"), ("count=", "cuont="), (":00Z", ":00"),
        ];

        Assert.Equal((200, "tea 100 2 10 True"), await PostAsync(host, route, $"{Valid}&note=a&__RequestVerificationToken=b"));
        foreach (var (right, wrong) in mistakes)
            Assert.Equal((right, wrong, 400), (right, wrong, (await PostAsync(host, route, Valid.Replace(right, wrong, StringComparison.Ordinal))).Status));
    }

    [Theory]
    [InlineData("price=12.50&day=Monday", 200)]
    [InlineData("price=12,50&day=Monday", 400)]
    [InlineData("price=12.50&day=Monday,Tuesday", 400)]
    public async Task A_comma_changes_no_number_and_combines_no_names(string fields, int status)
    {
        await using var host = await UsersHost.StartAsync(map: app =>
        {
            app.MapPost("/offer", ([FromForm] Offer offer) => $"{offer.Day}").DisableAntiforgery();
            app.MapPost("/asked", ([AsParameters] Offer offer) => $"{offer.Day}");
        });

        Assert.Equal((status, status), ((await PostAsync(host, "offer", fields)).Status, (await PostAsync(host, "asked?", fields)).Status));
    }

    [Theory]
    [InlineData("api/all")]
    [InlineData("all")]
    public async Task The_parts_of_a_request_are_strict_and_no_element_is_lost(string route)
    {
        await using var host = await StartAsync();
        const string Lines = "lines[0].item=a&lines[0].cents=1&lines[1].item=b&lines[1].cents=2&discount=3";

        Assert.Equal((200, "3 3"), await PostAsync(host, route, Lines));
        foreach (var (right, wrong, named) in new[] { ("[1].cents", "[1].cent", "[1].Cents"), ("[1]", "[2]", "[1].Item"), ("&discount=3", "", "Discount") })
        {
            var (status, problem) = await PostAsync(host, route, Lines.Replace(right, wrong, StringComparison.Ordinal));
            Assert.Equal(400, status);
            Assert.Contains(named, problem, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_controller_still_takes_defaults_prefixes_checkboxes_and_the_sources_of_single_properties()
    {
        await using var host = await StartAsync();

        Assert.Equal((200, "tea 100 1  False"), await PostAsync(host, "api/form", "sell.item=tea&sell.cents=100&until="));
        Assert.Equal((200, "tea 100 1  True"), await PostAsync(host, "api/form", "item=tea&cents=100&until=&isGift=true&isGift=false"));
        Assert.Equal((200, "tea 2 100"), await PostAsync(host, "api/prices/tea?n=2", "cents=100"));
        Assert.Equal(400, (await PostAsync(host, "api/prices/tea", "cents=100&n=2")).Status);
    }

    [Fact]
    public async Task A_struct_is_strict_too_and_the_hosts_other_types_stay_as_they_are()
    {
        await using var host = await StartAsync();

        Assert.Equal((200, "7"), await PostAsync(host, "refund", "cents=7"));
        Assert.Equal(400, (await PostAsync(host, "refund", "cents=7&cent=8")).Status);
        Assert.Equal((200, "tea 0"), await PostAsync(host, "api/other", "item=tea&cent=100"));
    }

    private static Task<UsersHost> StartAsync() => UsersHost.StartAsync(hasTokens: false, map: app =>
    {
        var routes = app.MapGroup("").DisableAntiforgery();
        routes.MapPost("/form", ([FromForm] Sell sell, [FromForm] string? note) => $"{sell}");
        routes.MapPost("/query", ([AsParameters] Sell sell, string? note) => $"{sell}");
        routes.MapPost("/all", ([FromForm] SellAll all) => $"{all}");
        routes.MapPost("/refund", ([FromForm] Refund refund) => $"{refund.Cents}");
    });

    /// <summary>A route that ends with a question mark gets the fields as its query string.</summary>
    private static async Task<(int Status, string Body)> PostAsync(UsersHost host, string route, string fields)
    {
        using var http = host.HttpOf(token: null);
        using var form = route.EndsWith('?') ? null : new StringContent(fields, null, "application/x-www-form-urlencoded");
        using var response = await http.PostAsync(new Uri(form is null ? route + fields : route, UriKind.Relative), form);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}

[ApiController]
[ApiExplorerSettings(IgnoreApi = true)]
[Route("api")]
public sealed class SalesController : ControllerBase
{
    [HttpPost("form")]
    public string Form([FromForm] Sell sell, [FromForm] string? note) => $"{sell}";

    [HttpPost("query")]
    public string Query([FromQuery] Sell sell, string? note) => $"{sell}";

    [HttpPost("all")]
    public string All([FromForm] SellAll all) => $"{all}";

    [HttpPost("prices/{item}")]
    public string Price([FromForm] Reprice price) => $"{price?.Item} {price?.Count} {price?.Cents}";

    [HttpPost("other")]
    public string Other([FromForm] Filter filter) => $"{filter?.Item} {filter?.Cents}";
}

/// <summary>It ignores its model state.</summary>
[ApiExplorerSettings(IgnoreApi = true)]
[Route("plain")]
public sealed class PlainSalesController : ControllerBase
{
    [HttpPost("any")]
    public IActionResult Any(Sell? sell, string? note) => sell is null ? BadRequest() : Ok($"{sell}");
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using HotStuff.Analyzers;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class RequestIdTests
{
    private static readonly string[] TextsOfRelease07 =
    [
        "RequestId { Value = k1 }/price", "k1/price", "price/k1", "RequestId { Value = k1 }/price", "k1/price", "k1/price",
        "6AB9F1EB8F7D3388F4F9D586F66E99FD54080DF2C446F0E58668B09C08A16DD0",
    ];

    public static TheoryData<string> Ways => ["minimal", "controller", "hub"];

    /// <summary>The ways in which a program derives an identifier.</summary>
    internal static string[] TextsOf(RequestId key) =>
    [
        $"{key}/price",
        key + "/price",
        "price/" + key,
        string.Format(CultureInfo.InvariantCulture, "{0}/price", key),
        string.Concat(key, "/price"),
        InHelper(key),
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(key!))),
    ];

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Identifiers_that_derive_from_a_key_are_those_of_earlier_releases(string way)
    {
        await using var host = await StartAsync();

        Assert.Equal([TextsOfRelease07, TextsOfRelease07, ["k1"]], (await CallTwiceAsync(host, way, "k1"))[0]);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Without_a_key_derived_identifiers_are_stable_within_a_request_and_differ_between_requests(string way)
    {
        await using var host = await StartAsync();

        var calls = await CallTwiceAsync(host, way, key: null);

        Assert.All(calls, call => Assert.Equal(call[0], call[1]));
        Assert.All(calls, call => Assert.Null(Assert.Single(call[2])));
        Assert.Empty(calls[0][0].Intersect(calls[1][0]));
    }

    [Fact]
    public void Identifiers_without_a_key_that_belong_to_no_request_differ_too()
    {
        var keyed = new RequestId("k1");
        RequestId[] absent = [default, default, new(null), new(null), new(""), new(""), keyed with { Value = null }, keyed with { Value = null }];

        Assert.Distinct(absent.Select(key => key + "/price"));
        Assert.NotEqual(absent[2], absent[3]);
        Assert.Single(new HashSet<RequestId> { keyed, absent[2] with { Value = "k1" } });
    }

    [Fact]
    public async Task A_command_without_a_key_stores_no_named_response_and_one_with_a_derived_identifier_does()
    {
        var (book, key) = (new GuestBook(), new RequestId(null));
        await using var chain = new InMemoryClient(book);
        var client = new TypedClient(chain);

        Assert.Equal(["1 ", "2 "], [await client.SendAsync(new Sign("a"), key), await client.SendAsync(new Sign("b"), key)]);
        Assert.DoesNotContain((char)OwnEntry.RequestId, book.OwnEntriesOf());

        Assert.Equal(["3 ", "3 "], [await client.SendAsync(new Sign("c"), "c/" + key), await client.SendAsync(new Sign("c"), "c/" + key)]);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData("""_ = $"{key.Value}/price";""", "share this text")]
    [InlineData("""_ = key.Value + "/price";""", "share this text")]
    [InlineData("""var id = "price/"; id += key.Value;""", "share this text")]
    [InlineData("""_ = string.Format("{0}/price", key.Value);""", "share this text")]
    [InlineData("""_ = string.Join('/', "a", key.Value, "price");""", "share this text")]
    [InlineData("""new System.Text.StringBuilder().Append($"{key.Value}/price");""", "share this text")]
    [InlineData("""_ = string.IsNullOrEmpty(key);""", "never null or empty")]
    [InlineData("""_ = (string?)key ?? "order";""", "never null or empty")]
    [InlineData("""_ = (string?)key is not null;""", "never null or empty")]
    [InlineData("""_ = (string?)key == null;""", "never null or empty")]
    [InlineData("""if (key.Value is null) return; _ = $"{key.Value}/price";""", null)]
    [InlineData("""_ = $"{key.Value ?? "order"}/price {key} {(string?)key}" + key;""", null)]
    [InlineData("""_ = string.IsNullOrEmpty(key.Value) || key == "k1"; System.Console.Write(key.Value);""", null)]
    public async Task The_build_warns_of_code_that_mishandles_a_request_without_a_key(string statements, string? warning)
    {
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] is "System" or "HotStuff")
            .Select(path => MetadataReference.CreateFromFile(path));
        var source = CSharpSyntaxTree.ParseText($"class Api {{ void Post(HotStuff.Hosting.RequestId key) {{ {statements} }} }}");
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable);

        var found = await CSharpCompilation.Create("Api", [source], references, options).WithAnalyzers([new RequestIdAnalyzer()]).GetAllDiagnosticsAsync();

        Assert.Matches(warning is null ? "^$" : $"^[^\n]*warning HS0022: [^\n]*{warning}[^\n]*$", string.Join('\n', found));
    }

    private static string InHelper(string? request) => $"{request}/price";

    private static Task<UsersHost> StartAsync() => UsersHost.StartAsync(hasTokens: false, environment: "Development", map: app =>
    {
        app.MapPost("/texts/minimal", (RequestId key, RequestId again) => new string?[][] { TextsOf(key), TextsOf(again), [key.Value] });
        app.MapHub<TextsHub>("/texts/hub");
    });

    /// <summary>Two requests on one connection. Each returns its texts twice, and its key.</summary>
    private static async Task<string?[][][]> CallTwiceAsync(UsersHost host, string way, string? key)
    {
        using var http = host.HttpOf(token: null);
        var address = new Uri(http.BaseAddress!, $"texts/{way}");
        if (way != "hub")
            return [await PostAsync(), await PostAsync()];
        await using var hub = new HubConnectionBuilder().WithUrl(address).Build();
        await hub.StartAsync();
        return [await hub.InvokeAsync<string?[][]>(nameof(TextsHub.Derive), key), await hub.InvokeAsync<string?[][]>(nameof(TextsHub.Derive), key)];

        async Task<string?[][]> PostAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, address);
            if (key is not null)
                request.Headers.Add("Idempotency-Key", key);
            using var response = await http.SendAsync(request);
            return JsonSerializer.Deserialize<string?[][]>(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
        }
    }
}

public sealed class TextsHub : Hub
{
    public string?[][] Derive(RequestId key) => [RequestIdTests.TextsOf(key), RequestIdTests.TextsOf(key), [key.Value]];
}

[ApiController]
[ApiExplorerSettings(IgnoreApi = true)]
[Route("texts/controller")]
public sealed class TextsController : ControllerBase
{
    [HttpPost]
    public async Task<string?[][]> PostAsync(RequestId key) =>
        [RequestIdTests.TextsOf(key), RequestIdTests.TextsOf(await RequestId.BindAsync(HttpContext)), [key.Value]];
}

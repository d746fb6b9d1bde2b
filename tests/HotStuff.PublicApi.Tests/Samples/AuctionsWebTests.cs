using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;

namespace HotStuff.Samples.Tests;

/// <summary>The web service of the template, as a user runs it.</summary>
[Trait("Run", "long")]
public sealed class AuctionsWebTests : IDisposable
{
    private static readonly string Program = Path.Combine(Checkout.OutputOf("samples/Auctions"), "Auctions.dll");

    private readonly TemporaryDirectory _folder = new();
    private readonly HttpClient _client = new();

    public void Dispose()
    {
        _client.Dispose();
        _folder.Dispose();
    }

    [PlatformTheory(Needs.Linux)]
    [InlineData(false)]
    [InlineData(true, "--hostBuilder:reloadConfigOnChange=true")]
    public async Task The_service_watches_its_folder_only_on_request(bool watches, params string[] options)
    {
        (await HotStuffProcess.RunAsync("keygen", "--replicas", "1", "--base-port", $"{FreePorts.BasePort(1)}", "--out", _folder.Path)).Succeeded();
        using var service = new SampleProcess("dotnet", _folder.Path, [Program, "--urls", "http://127.0.0.1:0", "--HotStuff:KeyFile=replica-0.key", .. options]);
        await service.LineWithAsync("Now listening on: ");

        var descriptors = new DirectoryInfo($"/proc/{service.Id}/fd").GetFileSystemInfos();

        Assert.Equal(watches, descriptors.Any(descriptor => descriptor.LinkTarget == "anon_inode:inotify"));
    }

    [Fact]
    public async Task The_service_answers_refuses_streams_its_changes_stops_and_is_inspected_and_rehearsed()
    {
        (await HotStuffProcess.RunAsync("keygen", "--replicas", "1", "--base-port", $"{FreePorts.BasePort(1)}", "--out", _folder.Path)).Succeeded();
        using var service = new SampleProcess("dotnet", _folder.Path, Program, "--urls", "http://127.0.0.1:0", "--HotStuff:KeyFile=replica-0.key", "--HotStuff:ArchiveDirectory=archive");
        _client.BaseAddress = new Uri((await service.LineWithAsync("Now listening on: ")).Split(' ')[^1]);
        var vase = new { item = "vase", leastCents = 100, seconds = 1 };
        Assert.Equal("401 Unauthorized", Code(await PostAsync("/lots", vase)));
        _client.DefaultRequestHeaders.Authorization = new("Bearer", await File.ReadAllTextAsync(_folder.File("api.token")));

        var lot = (await PostAsync("/lots", vase, "first")).Body["id"]!.ToString();

        Assert.Equal(lot, (await PostAsync("/lots", vase, "first")).Body["id"]!.ToString());
        Assert.Equal("422 RequestReused", Code(await PostAsync("/lots", vase with { seconds = 2 }, "first")));
        Assert.Equal("400 Invalid", Code(await PostAsync("/lots", vase with { seconds = 0 })));
        Assert.Equal("400 NotUnderstood", Code(await PostAsync("/lots", new { seconds = 1 })));
        Assert.Equal("400 NotUnderstood", Code(await PostAsync("/lots", new { item = "free", seconds = 1 })));
        Assert.Equal("400 NotUnderstood", Code(await PostAsync("/lots", new { vase.item, vase.leastCents, vase.seconds, later = 1 })));
        Assert.Equal("404 NoSuchLot", Code(await PostAsync("/bids", new { lot = Guid.Empty, cents = 1 })));
        Assert.Equal("413 CommandTooLarge", Code(await PostAsync("/lots", vase with { item = new string('a', 300_000) })));
        _client.DefaultRequestHeaders.ExpectContinue = true;
        Assert.Equal(413, (int)(await PostAsync("/lots", new string('a', 2_000_000))).Body["status"]!);
        Assert.Equal(404, (int)(await PostAsync("/nothing", vase)).Body["status"]!);
        var described = JsonNode.Parse(await _client.GetStringAsync(new Uri("/openapi/v1.json", UriKind.Relative)))!;
        Assert.Equal("Idempotency-Key", described["paths"]!["/lots"]!["post"]!["parameters"]![0]!["name"]!.ToString());
        await using var events = SseParser.Create(await _client.GetStreamAsync(new Uri("/changes?afterNumber=1", UriKind.Relative)))
            .EnumerateAsync().GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync().Soon());
        Assert.Equal(("2", "CloseLot"), (events.Current.EventId!.Split('-')[0], events.Current.EventType));
        Assert.Equal(lot, JsonNode.Parse(events.Current.Data)!["answer"]!["id"]!.ToString());

        string[] backup = [_folder.File("backup"), "--genesis", _folder.File("genesis.json")];
        (await HotStuffProcess.RunAsync(["backup", .. backup, "--key", _folder.File("replica-0.key")])).Succeeded();

        Assert.Equal(0, (await service.InterruptAsync()).ExitCode);
        Assert.False(await events.MoveNextAsync().Soon());

        string[] inspect = ["inspect", .. backup, "--program", Program];
        Assert.Matches("refused +NoSuchLot", (await HotStuffProcess.RunAsync([.. inspect, "refusals", "-n", "5"])).Succeeded());
        var row = JsonNode.Parse((await HotStuffProcess.RunAsync([.. inspect, "--export", "-"])).Succeeded())!;
        Assert.Equal($"lots {lot} true", $"{row["table"]} {row["key"]} {row["row"]!["isClosed"]}");

        string[] chain = ["--data", _folder.File("data"), "--genesis", _folder.File("genesis.json")];
        Assert.Contains("the same results and states", (await HotStuffProcess.RunAsync(["rehearse", Program, Program, .. chain])).Succeeded(), StringComparison.Ordinal);
        var commands = _folder.File("commands.jsonl");
        (await HotStuffProcess.RunAsync("audit", _folder.File("archive"), "--genesis", chain[^1], "--program", Program, "--export", commands)).Succeeded();
        var ofClients = await HotStuffProcess.RunAsync("audit", _folder.File("archive"), "--genesis", chain[^1], "--program", Program, "--export", "-", "--clients-only");
        var byKind = (await File.ReadAllLinesAsync(commands)).ToLookup(line => (string?)JsonNode.Parse(line)!["kind"]);
        Assert.Equal(byKind["command"], ofClients.Output.TrimEnd().Split('\n'));
        Assert.Contains(await File.ReadAllLinesAsync(commands), line => JsonNode.Parse(line)!["code"]?.ToString() == "NoSuchLot");
        string[] history = ["inspect", _folder.File("archive"), "--genesis", chain[^1], "--program", Program, "history", "lots", "-k", lot, "-n", "1"];
        Assert.Matches("(?s)timer +CloseLot.* -c 1", (await HotStuffProcess.RunAsync(history)).Succeeded());
        Assert.Matches("(?s)command +OpenLot.*no other changes", (await HotStuffProcess.RunAsync([.. history, "-c", "1"])).Succeeded());
        var closed = JsonNode.Parse((await HotStuffProcess.RunAsync([.. history, "--json"])).Succeeded())!["items"]![0]!["height"]!.GetValue<long>();
        Assert.Matches(
            $"(?s)timer +CloseLot.*no other changes of this key from height {closed}",
            (await HotStuffProcess.RunAsync([.. history, "--since", $"{closed}", "--backups", _folder.Path])).Succeeded());
        Assert.Matches(
            $"(?s)command +OpenLot.*from genesis to height {closed - 1}",
            (await HotStuffProcess.RunAsync([.. history, "--until", $"{closed - 1}"])).Succeeded());
        Assert.Contains("a time with its zone", (await HotStuffProcess.RunAsync([.. history, "--since", "noon"])).FailedWith(2), StringComparison.Ordinal);
        var counter = Path.Combine(Checkout.OutputOf("samples/Counter"), "Counter.dll");
        Assert.Matches(
            """^hotstuff: block \d+, command \d, OpenLot\{"item":"vase",.*, the new result is NotUnderstood$""",
            (await HotStuffProcess.RunAsync(["rehearse", Program, counter, .. chain])).FailedWith(1));
    }

    [Fact]
    public async Task A_service_that_is_stopped_while_it_waits_for_its_signer_exits_with_code_0()
    {
        (await HotStuffProcess.RunAsync("keygen", "--replicas", "1", "--out", _folder.Path)).Succeeded();
        using var service = new SampleProcess(
            "dotnet", _folder.Path, Program, "--urls", "http://127.0.0.1:0", "--HotStuff:Signer:Address=unix:signer.sock");
        await service.LineWithAsync("waiting: ");

        var result = await service.InterruptAsync();

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    private static string Code((int Status, JsonNode Body) answer) => $"{answer.Status} {answer.Body["code"]}";

    private async Task<(int Status, JsonNode Body)> PostAsync(string path, object body, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body) };
        await request.Content.LoadIntoBufferAsync();
        if (key is not null)
            request.Headers.Add("Idempotency-Key", key);
        using var answer = await _client.SendAsync(request);
        return ((int)answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!);
    }
}

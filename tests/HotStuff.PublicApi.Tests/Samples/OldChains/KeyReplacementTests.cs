using System.Text.Json.Nodes;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Typed;
using Settlement;

namespace HotStuff.Samples.Tests;

/// <summary>Alpha follows docs/deploy/identity.md on a ledger that began without a list of owners. Beta has only an authority.</summary>
[Trait("Run", "long")]
public sealed class KeyReplacementTests : IDisposable
{
    private static readonly string Tool = HotStuffProcess.Program;
    private static readonly string Service = Path.Combine(Checkout.OutputOf("samples/Settlement"), "Settlement.dll");

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_debt_and_a_request_id_survive_a_new_key_a_restore_and_an_audit()
    {
        var (beta, replacement) = (await CreateKeyAsync("beta.key"), await CreateKeyAsync("new.key"));
        await RunAsync("member", "create", "alpha", "--host", "127.0.0.1", "--authority", "--base-port", $"{FreePorts.BasePort(2)}");
        await RunAsync("member", "assemble", "alpha.member.json", "--chain", "test", "--machine", "kv", "--authorities", beta);
        TurnIntoTypedFormat2(_directory.File("genesis.json"));
        await RunAsync("member", "check", "genesis.json");
        var alpha = await GrantAsync("authority");
        await GrantAsync("beta");
        await GrantAsync("new");
        using var first = Start("data");
        await first.LineWithAsync("Application started");
        await AsAsync("beta", client => client.SendAsync(new SetLimit(alpha, 100)));
        var payment = await PayAsync("authority", "invoice-1");

        await OnChainAsync("epoch", "draft", "--replace-authority", $"alpha={replacement}", "--owner", $"beta={beta}");
        await OnChainAsync("epoch", "approve", "epoch-1.json", "--key", "replica-0.key", "--yes", "--vouch-for", "beta");
        await OnChainAsync("epoch", "submit", "epoch-1.json");

        Assert.Equal(payment, await PayAsync("new", "invoice-1"));
        var later = await PayAsync("new", "invoice-2");
        Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => PayAsync("authority", "theft"))).Reason);

        await OnChainAsync("backup", "monday.backup", "--key", "replica-0.key");
        Assert.Equal(0, (await first.InterruptAsync()).ExitCode);
        await OnChainAsync("audit", "data-archive", "--program", Service, "--export", "commands.jsonl");
        var payments = (await File.ReadAllLinesAsync(_directory.File("commands.jsonl"))).Select(line => JsonNode.Parse(line)!)
            .Where(line => (string?)line["name"] == "Pay" && (string?)line["outcome"] == "ok");
        Assert.Equal([alpha, alpha], payments.Select(line => $"{line["authority"]}"));

        await OnChainAsync("restore", "monday.backup", "--data", "restored", "--lost-chain");
        var id = (await File.ReadAllTextAsync(_directory.File("restored/restore.id"))).Trim();
        await OnChainAsync("epoch", "salvage", "--backup", "monday.backup", "--restored", id);
        await OnChainAsync("epoch", "approve", "epoch-2.json", "--key", "replica-0.key", "--restored", id, "--yes");
        await OnChainAsync("restore", "--salvage", "epoch-2.json", "--data", "restored");
        using var second = Start("restored");
        await second.LineWithAsync("Application started");

        Assert.Equal((payment, later), (await PayAsync("new", "invoice-1"), await PayAsync("new", "invoice-2")));
        Assert.Equal(new Position(alpha, beta, -50), Assert.Single(await AsAsync("new", client => client.ReadAsync(new GetPositions()))));

        Task<Payment> PayAsync(string authority, string id) => AsAsync(authority, client => client.SendAsync(new Pay(beta, 25), id));
    }

    private Task<string> CreateKeyAsync(string file) => GrantCommands.CreateKeyAsync(_directory.File(file));

    // No command founds such a chain, which has no name, quotas or list of owners.
    private static void TurnIntoTypedFormat2(string file)
    {
        var genesis = JsonNode.Parse(File.ReadAllText(file))!.AsObject();
        genesis["typedFormat"] = 2;
        genesis.Remove("stateMachine");
        genesis.Remove("owners");
        genesis["limits"]!.AsObject().Remove("storageQuota");
        genesis["limits"]!.AsObject().Remove("historyQuota");
        File.WriteAllText(file, genesis.ToJsonString());
    }

    /// <summary>Writes an authority's grant for a new client, and returns the authority's key.</summary>
    private async Task<string> GrantAsync(string authority) => await GrantCommands.GrantAsync(
        await CreateKeyAsync($"{authority}-client.key"),
        _directory.File($"{authority}.key"),
        _directory.File("genesis.json"),
        _directory.File($"{authority}.grant"));

    private async Task<T> AsAsync<T>(string authority, Func<TypedClient, Task<T>> call)
    {
        using var credentials = ClientCredentials.Load(_directory.File($"{authority}-client.key"), _directory.File($"{authority}.grant"));
        await using var client = new ReconnectingClient(new ClientOptions { Genesis = Genesis.Load(_directory.File("genesis.json")), Credentials = credentials });
        return await call(new TypedClient(client));
    }

    private SampleProcess Start(string data) => new(
        "dotnet", _directory.Path, Service, "--urls", "http://127.0.0.1:0", "--HotStuff:KeyFile=replica-0.key", "--HotStuff:Ops:Enabled=false",
        $"--HotStuff:DataDirectory={data}", $"--HotStuff:ArchiveDirectory={data}-archive",
        "--HotStuffClient:ClientKeyFile=beta-client.key", "--HotStuffClient:GrantFile=beta.grant");

    private Task OnChainAsync(params string[] arguments) => RunAsync([.. arguments, "--genesis", "genesis.json"]);

    private async Task RunAsync(params string[] arguments)
    {
        using var process = new SampleProcess(Tool, _directory.Path, arguments);
        var result = await process.EndAsync();
        result.Succeeded();
    }
}

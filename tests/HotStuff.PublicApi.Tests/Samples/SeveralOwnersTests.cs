using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using HotStuff.Crypto;

namespace HotStuff.Samples.Tests;

/// <summary>Owners in separate folders follow docs/deploy/several-owners.md with real processes. Only public files pass between them.</summary>
[Trait("Run", "long")]
public sealed class SeveralOwnersTests : IDisposable
{
    // In replica order.
    private static readonly string[] Founders = ["alpha", "beta", "delta", "gamma"];
    private static readonly string[] Client = ["--genesis", "genesis.json", "--client-key", "client.key", "--grant", "client.grant"];
    private static readonly string Tool = HotStuffProcess.Program;

    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<string, int> _basePorts = [];
    private readonly List<SampleProcess> _processes = [];

    public void Dispose()
    {
        foreach (var process in _processes)
            process.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Four_owners_found_a_chain_cannot_operate_each_others_nodes_and_replace_a_member()
    {
        await FoundAsync("ed25519", ["--machine", "kv"]);
        await Task.WhenAll(Founders.Select(StartNode).ToList().Select(node => node.LineWithAsync(" ready: ")));

        await RunAsync("alpha/production/operator", ["kv", "put", "colour", "green", .. Client]);
        Assert.Equal("green", (await RunAsync("beta/production/operator", ["kv", "get", "colour", .. Client])).Trim());

        // Beta knows alpha's public CA certificate, and has an operator's certificate of its own.
        var alpha = PortPlan.From(_basePorts["alpha"]).Of(0);
        string[] pbm =
        [
            "pbm", $"127.0.0.1:{alpha.Command}", "--trust", _directory.File("alpha/production/operator/ca.pem"),
            "--certificate", "operator.pem", "--certificate-key", "operator.key", "hotstuff", "peers",
        ];
        await RunAsync("alpha/production/operator", pbm);
        var refused = await TryAsync("beta/production/operator", pbm);
        Assert.Equal((2, ""), (refused.ExitCode, refused.Output));
        Assert.Contains($"127.0.0.1:{alpha.Command}", refused.Error, StringComparison.Ordinal);
        Assert.True(FreePorts.IsFree(alpha.Ops));

        await ReplaceAsync("gamma", "omega");
        Assert.Equal("green", (await RunAsync("omega/production/operator", ["kv", "get", "colour", .. Client])).Trim());
        var denied = await TryAsync("gamma/production/operator", ["kv", "put", "colour", "red", .. Client]);
        Assert.Equal(1, denied.ExitCode);
        Assert.Contains("authorit", denied.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_owners_program_starts_in_its_provisioned_folder_and_commits_a_command()
    {
        var program = Path.Combine(Checkout.OutputOf("samples/Auctions"), "Auctions.dll");
        await FoundAsync("bls-multi", ["--program", program], "--program", "/opt/auctions/Auctions");
        var hosts = Founders.Select(owner => Start(owner, "dotnet", program, "--urls", "http://127.0.0.1:0")).ToList();
        await Task.WhenAll(hosts[1..].Select(host => host.LineWithAsync("Now listening on: ")));
        using var http = await ApiOfAsync("alpha", hosts[0]);

        using var response = await http.PostAsJsonAsync("/lots", new { item = "vase", leastCents = 100, seconds = 600 });

        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        Assert.Equal(0, (await hosts[0].InterruptAsync()).ExitCode);
    }

    [Fact]
    public async Task A_regulators_program_reads_its_observer_without_a_grant_after_all_nodes_were_killed()
    {
        var program = Path.Combine(Checkout.OutputOf("samples/Auctions"), "Auctions.dll");
        await FoundAsync("ed25519", ["--program", program], "--program", "/opt/auctions/Auctions");
        var hosts = Founders.Select(owner => Start(owner, "dotnet", program, "--urls", "http://127.0.0.1:0")).ToList();
        using var alpha = await ApiOfAsync("alpha", hosts[0]);
        var lot = new { item = "vase", leastCents = 100, seconds = 600 };
        using var opened = await alpha.PostAsJsonAsync("/lots", lot);
        var path = $"/lots/{(await opened.Content.ReadFromJsonAsync<JsonNode>())!["id"]}";
        Assert.DoesNotContain("authority", await AdmitObserverAsync("regulator", "/opt/auctions/Auctions"), StringComparison.Ordinal);
        using (var first = await ApiOfAsync("regulator", StartObserver()))
            Assert.Contains("vase", await first.GetStringAsync(path), StringComparison.Ordinal);

        foreach (var process in _processes)
            process.Dispose();
        _processes.Clear();
        using var regulator = await ApiOfAsync("regulator", StartObserver());
        using var read = await regulator.GetAsync(path);
        using var sent = await regulator.PostAsJsonAsync("/lots", lot);

        Assert.Contains("vase", await read.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(["false"], read.Headers.GetValues("HotStuff-Following"));
        Assert.Equal(HttpStatusCode.Forbidden, sent.StatusCode);
        Assert.Equal("Degraded", await regulator.GetStringAsync("/health"));

        SampleProcess StartObserver()
        {
            _processes.Add(new("dotnet", _directory.File("regulator/production/127.0.0.1/node"), program, "--urls", "http://127.0.0.1:0"));
            return _processes[^1];
        }
    }

    [Fact]
    public async Task A_member_without_a_vote_opens_a_document_and_sends_commands_and_keeps_its_id_when_it_is_promoted()
    {
        var program = PrivateValues.Tests.DepotMember.Service;
        await FoundAsync("ed25519", ["--program", program], "--program", "/opt/depot/Depot");
        var hosts = Founders.Select(owner => Start(owner, "dotnet", program, "--urls", "http://127.0.0.1:0")).ToList();
        using var alpha = await OpenApiOfAsync(hosts[0]);
        await Eventually.Holds(async () => (await alpha.GetAsync("/self")).IsSuccessStatusCode);

        var shown = await AdmitObserverAsync("customs", "/opt/depot/Depot", "--authority", "authority.key");
        Assert.Contains("warning: customs becomes a member without a vote, which can send commands", shown, StringComparison.Ordinal);
        _processes.Add(new("dotnet", _directory.File("customs/production/127.0.0.1/node"), program, "--urls", "http://127.0.0.1:0"));
        using var customs = await OpenApiOfAsync(_processes[^1]);
        (await alpha.PutAsync("/lots/bill?count=1&bytes=100&text=tea&readers=customs", null)).EnsureSuccessStatusCode();

        Assert.StartsWith("teatea", await OpenAsync(customs, "bill"), StringComparison.Ordinal);
        (await customs.PutAsync("/lots/hold?count=1&bytes=100&text=stop&readers=alpha", null)).EnsureSuccessStatusCode();
        Assert.StartsWith("stopstop", await OpenAsync(alpha, "hold"), StringComparison.Ordinal);
        var self = await customs.GetStringAsync("/self");
        Assert.Matches("^customs ([0-9a-f]{64}) is customs \\1 to its own replica$", self);

        string[] draft = ["epoch", "draft", "--genesis", "genesis.json"];
        var nodeRemoved = await RunAsync("alpha", [.. draft, "--remove", "4", "--out", "node.json"]);
        Assert.Contains("customs loses its replica r4, but keeps its authority", nodeRemoved, StringComparison.Ordinal);
        var removed = await RunAsync("alpha", [.. draft, "--remove-member", "customs.member.json", "--out", "member.json"]);
        Assert.Contains("customs loses its authority and its replica r4", removed, StringComparison.Ordinal);

        await RunAsync("alpha", [.. draft, "--add-member", "customs.member.json"]);
        foreach (var (owner, replica) in new[] { ("alpha", 0), ("beta", 1), ("delta", 2), ("customs", 4) })
            await RunAsync(owner, "epoch", "approve", "--yes", _directory.File("alpha/epoch-2.json"), "--key", $"replica-{replica}.key");
        Assert.Contains("r3, r4", await RunAsync("alpha", "epoch", "submit", "epoch-2.json", "--genesis", "genesis.json"), StringComparison.Ordinal);
        Assert.Equal(self, await customs.GetStringAsync("/self"));

        // A value is unavailable until its holder knows the reader's host, which has only just started.
        static async Task<string> OpenAsync(HttpClient member, string lot)
        {
            await Eventually.Holds(async () => (await member.GetAsync($"/lots/{lot}/0")).StatusCode != HttpStatusCode.ServiceUnavailable);
            return await member.GetStringAsync($"/lots/{lot}/0");
        }

        static async Task<HttpClient> OpenApiOfAsync(SampleProcess host) =>
            new() { BaseAddress = new Uri((await host.LineWithAsync("Now listening on: ")).Split(' ')[^1]) };
    }

    private async Task<HttpClient> ApiOfAsync(string owner, SampleProcess host)
    {
        var http = new HttpClient { BaseAddress = new Uri((await host.LineWithAsync("Now listening on: ")).Split(' ')[^1]) };
        var token = await File.ReadAllTextAsync(_directory.File($"{owner}/production/127.0.0.1/node/api.token"));
        http.DefaultRequestHeaders.Authorization = new("Bearer", token.Trim());
        return http;
    }

    /// <summary>Follows docs/deploy/members.md, "Admit an observer". Returns what the last approver was shown.</summary>
    private async Task<string> AdmitObserverAsync(string name, string program, params string[] authority)
    {
        var shown = "";
        await CreateAsync(name, "ed25519", hasAuthority: authority.Length > 0);
        Send($"{name}.member.json", name, "alpha");
        await RunAsync("alpha", "epoch", "draft", "--genesis", "genesis.json", "--add-member", $"{name}.member.json", "--as-observers");
        foreach (var (replica, owner) in Founders[..3].Index())
            shown = await RunAsync(owner, "epoch", "approve", "--yes", _directory.File("alpha/epoch-1.json"), "--key", $"replica-{replica}.key");
        await RunAsync("alpha", "epoch", "submit", "epoch-1.json", "--genesis", "genesis.json");
        Send("genesis.json", "alpha", name);
        Send("epoch-1.json", "alpha", name);
        var digest = ValueOf("digest", await RunAsync(name, "member", "check", "epoch-1.json"));
        await RunAsync(
            name,
            [
                "provision", "--genesis", "genesis.json", "--key", "replica-4.key", "--epoch", "epoch-1.json", "--fingerprint", digest,
                "--program", program, .. authority,
            ]);
        return shown;
    }

    private async Task FoundAsync(string signatures, string[] machine, params string[] options)
    {
        foreach (var owner in Founders)
            await CreateAsync(owner, signatures);
        foreach (var owner in Founders[1..])
            Send($"{owner}.member.json", owner, "alpha");
        await RunAsync("alpha", ["member", "assemble", .. Founders.Select(owner => $"{owner}.member.json"), "--chain", "settlement", .. machine]);
        foreach (var owner in Founders[1..])
            Send("genesis.json", "alpha", owner);

        var checks = await Task.WhenAll(Founders.Select(owner => RunAsync(owner, "member", "check", "genesis.json")));
        var fingerprint = Assert.Single(checks.Select(output => ValueOf("fingerprint", output)).Distinct());
        await Task.WhenAll(Founders.Select((owner, i) => ProvisionAsync(owner, i, ["--fingerprint", fingerprint, .. options])));
    }

    private async Task ReplaceAsync(string leaving, string joining)
    {
        await CreateAsync(joining, "ed25519");
        Send($"{joining}.member.json", joining, "alpha");
        await RunAsync(
            "alpha", "epoch", "draft", "--genesis", "genesis.json",
            "--add-member", $"{joining}.member.json", "--remove-member", $"{leaving}.member.json");
        await RunAsync("alpha", "epoch", "approve", "--yes", "epoch-1.json", "--key", "replica-0.key");

        Send("genesis.json", "alpha", joining);
        Send("epoch-1.json", "alpha", joining);
        var digest = ValueOf("digest", await RunAsync(joining, "member", "check", "epoch-1.json"));
        await ProvisionAsync(joining, 4, ["--epoch", "epoch-1.json", "--fingerprint", digest]);
        await StartNode(joining).LineWithAsync(" ready: ");

        foreach (var (from, to, replica) in new[] { ("alpha", "beta", 1), ("beta", "delta", 2), ("delta", joining, 4) })
        {
            Send("epoch-1.json", from, to);
            var approved = await RunAsync(to, "epoch", "approve", "--yes", "epoch-1.json", "--key", $"replica-{replica}.key");
            Assert.Contains(digest, approved, StringComparison.Ordinal);
        }

        // The only submit invites the new replica, and waits for it.
        await RunAsync(joining, "epoch", "submit", "epoch-1.json", "--genesis", "genesis.json");
    }

    private Task<string> CreateAsync(string owner, string signatures, bool hasAuthority = true)
    {
        Directory.CreateDirectory(_directory.File(owner));
        _basePorts[owner] = FreePorts.BasePort(2);
        string[] create = ["member", "create", owner, "--host", "127.0.0.1", "--signatures", signatures, "--base-port", $"{_basePorts[owner]}"];
        return RunAsync(owner, hasAuthority ? [.. create, "--authority"] : create);
    }

    private Task<string> ProvisionAsync(string owner, int replica, string[] options) => RunAsync(
        owner, ["provision", "--genesis", "genesis.json", "--key", $"replica-{replica}.key", "--authority", "authority.key", "--signers", .. options]);

    private SampleProcess StartNode(string owner) => Start(owner, Tool, "node", "--config", "replica.conf");

    /// <summary>Starts an owner's signer and its program.</summary>
    private SampleProcess Start(string owner, string program, params string[] arguments)
    {
        _processes.Add(new SampleProcess(Tool, _directory.File($"{owner}/production/127.0.0.1/signer"), "signer", "@signer.options"));
        _processes.Add(new SampleProcess(program, _directory.File($"{owner}/production/127.0.0.1/node"), arguments));
        return _processes[^1];
    }

    private void Send(string file, string from, string to)
    {
        Assert.DoesNotContain("secret", File.ReadAllText(_directory.File($"{from}/{file}")), StringComparison.OrdinalIgnoreCase);
        File.Copy(_directory.File($"{from}/{file}"), _directory.File($"{to}/{file}"), overwrite: true);
    }

    private static string ValueOf(string name, string output) =>
        output.Split('\n').Single(line => line.StartsWith($"{name}: ", StringComparison.Ordinal))[(name.Length + 2)..].Trim();

    private async Task<string> RunAsync(string folder, params string[] arguments)
    {
        var result = await TryAsync(folder, arguments);
        return result.Succeeded();
    }

    private async Task<ProcessResult> TryAsync(string folder, params string[] arguments)
    {
        var start = new ProcessStartInfo(Tool, arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = _directory.File(folder),
            RedirectStandardInput = true,
        };
        using var process = new SampleProcess(start);
        return await process.EndAsync();
    }
}

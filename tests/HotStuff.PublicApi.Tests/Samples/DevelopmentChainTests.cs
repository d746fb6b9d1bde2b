using System.Text.Json.Nodes;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Samples.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace HotStuff.Samples.Tests;

public sealed class DevelopmentChainTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task The_rules_of_the_service_template_have_a_caller_without_any_setup()
    {
        string[] options = ["--environment", "Development", "--urls", "http://127.0.0.1:0"];
        using var folder = new SampleFolder("Auctions");
        await folder.MakeKeysAsync(options);
        using var service = folder.Start(options);
        using var http = new HttpClient { BaseAddress = new Uri((await service.LineWithAsync("Now listening on: ")).Split(' ')[^1]) };

        using var response = await http.PostAsJsonAsync("/lots", new { item = "vase", leastCents = 100, seconds = 60 });

        Assert.Equal("developer", (await response.Content.ReadFromJsonAsync<Auctions.Lot>())!.Seller);
        Assert.Equal("developer", $"{(await http.GetFromJsonAsync<JsonNode>("/owners"))![0]!["name"]}");
    }

    [Fact]
    public void The_chain_has_the_name_the_latest_version_and_a_quota_and_can_be_created_again()
    {
        GrantOfHost();
        File.Delete(_directory.File("genesis.json"));
        File.Delete(_directory.File("replica.key"));

        Assert.Equal(_directory.File("developer.grant"), GrantOfHost());
        Assert.Equal(new Settlement.Ledger().LatestVersion, (int?)JsonNode.Parse(File.ReadAllText(_directory.File("genesis.json")))!["stateMachineVersion"] ?? 1);
        Assert.Equal("settlement", (string?)JsonNode.Parse(File.ReadAllText(_directory.File("genesis.json")))!["stateMachine"]);
        Assert.Equal(64L << 30, Genesis.Load(_directory.File("genesis.json")).Limits.ResponseQuota);
    }

    [Fact]
    public void The_grant_is_used_neither_instead_of_a_configured_one_nor_on_another_chain()
    {
        Assert.Equal("own.grant", GrantOfHost("--HotStuffClient:GrantFile=own.grant"));

        File.Delete(_directory.File("genesis.json"));
        KeyGenerator.Create("other", replicas: 1).Genesis.Save(_directory.File("genesis.json"));

        Assert.Null(GrantOfHost());
    }

    [Theory]
    [InlineData("--HOTSTUFF:GENESIS_FILE=elsewhere.json")]
    [InlineData("--HotStuff:ConfigFile=replica.conf")]
    [InlineData("--environment=Production")]
    public void A_host_with_a_configured_chain_or_outside_development_gets_no_files(string setting)
    {
        Assert.Null(GrantOfHost(setting));
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Fact]
    public void Outside_development_a_replica_starts_only_on_another_chain()
    {
        Assert.Contains("is missing", ProblemInProduction(), StringComparison.Ordinal);
        Assert.Null(ProblemInProduction(replica => replica.Settings["genesis-file"] = "elsewhere.json"));

        GrantOfHost();
        Assert.Contains("is a development chain", ProblemInProduction(), StringComparison.Ordinal);

        File.Delete(_directory.File("genesis.json"));
        KeyGenerator.Create("other", replicas: 1).Genesis.Save(_directory.File("genesis.json"));
        Assert.Null(ProblemInProduction());
    }

    private string? ProblemInProduction(Action<HotStuffReplicaOptions>? configure = null)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = _directory.Path, DisableDefaults = true });
        builder.UseDevelopmentChain(new Settlement.Ledger());
        builder.Services.AddTypedReplica<Settlement.Ledger>(configure);
        using var host = builder.Build();
        return Record.Exception(() => host.Services.GetRequiredService<IOptions<HotStuffReplicaOptions>>().Value)?.Message;
    }

    private string? GrantOfHost(params string[] arguments)
    {
        var builder = new HostApplicationBuilder(
            new HostApplicationBuilderSettings { Args = ["--environment=Development", .. arguments], ContentRootPath = _directory.Path, DisableDefaults = true });
        builder.UseDevelopmentChain(new Settlement.Ledger());
        builder.Services.AddTypedClient();
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<HotStuffClientOptions>>().Value.GrantFile;
    }
}

using System.Text.Json;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Host.Tests.Running;
using HotStuff.Offline;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

/// <summary>Opens the backups and archives that 0.6.0 wrote for chains in old formats.</summary>
/// <remarks>
/// Each archive has later commands than its backup. The typed chains have run a retry, a refusal and a timer in each of their formats,
/// and the backup of <c>typed-formats-1-to-4</c> was taken in format 2.
/// </remarks>
[Trait("Run", "long")]
public sealed class StoredOldChainTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private readonly List<ReplicaSigner> _signers = [];
    private readonly List<ReplicaNode> _nodes = [];

    public static TheoryData<string> Chains => ["unsigned", "block-version-2", "typed-format-1", "typed-formats-1-to-4"];

    [Theory]
    [MemberData(nameof(Chains))]
    public async Task A_backup_is_valid_and_has_the_same_rows(string name)
    {
        var chain = Extract(name);
        var rows = new ViewRequest(InspectedView.Rows, Limit: 1000) { Rows = new(IsTyped(chain) ? "lots" : "entries") };

        await RunAsync(chain, "backup", $"{chain}/chain.backup", "--verify");
        var page = new InspectionPlan($"{chain}/genesis.json", $"{chain}/chain.backup", rows).Run(MachineOf(chain));

        StoredFiles.AssertHasMembers(await File.ReadAllTextAsync($"{chain}/chain.backup.expected"), page);
    }

    [Theory]
    [MemberData(nameof(Chains))]
    public void An_archive_passes_its_audit_with_the_same_commands_and_results(string name)
    {
        var chain = Extract(name);

        var report = new AuditPlan($"{chain}/genesis.json", [$"{chain}/archive"]) { ExportFile = $"{chain}/commands" }.Run(MachineOf(chain));

        Assert.Contains("certified checkpoints, up to height", report, StringComparison.Ordinal);
        StoredFiles.AssertExportIsExpected(chain);
    }

    [Theory]
    [InlineData("unsigned", "found a new chain")]
    [InlineData("block-version-2", "epoch draft")]
    [Trait("Run", "long")]
    public async Task A_key_value_chain_is_restored_with_all_entries_and_its_status_names_the_way_out_of_its_format(string name, string way)
    {
        var chain = await RestoreAsync(name);

        var entries = await RunAsync(chain, "kv", "scan", "--hex");

        Assert.Equal(await File.ReadAllTextAsync($"{chain}/entries.expected"), entries, ignoreLineEndingDifferences: true);
        Assert.Equal("35", (await RunAsync(chain, "kv", "incr", "visits", "7")).Trim());
        Assert.Contains(way, await RunAsync(chain, "status"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("typed-format-1", 1)]
    [InlineData("typed-formats-1-to-4", 4)]
    [Trait("Run", "long")]
    public async Task A_typed_chain_is_restored_with_all_rows_in_its_last_format(string name, int format)
    {
        var chain = await RestoreAsync(name);
        await using var client = await HotStuffClient.ConnectAsync(
            new ClientOptions { Genesis = Genesis.Load($"{chain}/genesis.json"), ConnectTimeout = Eventually.Deadline });
        var house = new TypedClient(client);

        var lots = (await File.ReadAllLinesAsync($"{chain}/rows.expected"))
            .Select(row => JsonSerializer.Deserialize<Lot>(row, JsonSerializerOptions.Web)!).ToList();

        Assert.Equal(lots, await Task.WhenAll(lots.Select(lot => house.ReadAsync(new GetLot(lot.Id)))));
        Assert.Equal(999, (await house.SendAsync(new PlaceBid(lots[0].Id, "dave", 999))).Cents);
        Assert.Equal(format, _nodes[0].Configuration.Limits.TypedFormat);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_directory_that_waits_for_a_salvage_of_the_release_starts_no_node_and_serves_as_a_copy()
    {
        var chain = Extract("awaits-salvage");

        var node = await Tool.RunAsync(
            Eventually.Deadline, "node", "--genesis", $"{chain}/genesis.json", "--key", $"{chain}/replica-0.key", "--data", $"{chain}/data-0");
        await RestoreAsync(chain, [$"{chain}/data-0"]);

        Assert.Contains("name it as a copy", node.FailedWith(1), StringComparison.Ordinal);
        Assert.Equal("18", (await RunAsync(chain, "kv", "incr", "invoices", "1")).Trim());
    }

    /// <inheritdoc/>
    public Task InitializeAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.StopAsync()));
        _signers.ForEach(signer => signer.Dispose());
        _files.Dispose();
    }

    private static bool IsTyped(string chain) => File.Exists($"{chain}/rows.expected");

    private static IStateMachine MachineOf(string chain) => IsTyped(chain) ? new AuctionHouse() : new KeyValueStore();

    private static async Task<string> RunAsync(string chain, params string[] arguments) =>
        (await Tool.RunAsync(Eventually.Deadline, [.. arguments, "--genesis", $"{chain}/genesis.json"])).Succeeded();

    private string Extract(string name) => _files.Extract($"format-7/{name}");

    private async Task<string> RestoreAsync(string name)
    {
        var chain = Extract(name);
        await RestoreAsync(chain, [$"{chain}/chain.backup", $"{chain}/archive"]);
        return chain;
    }

    /// <summary>Follows docs/operate/restore.md, "Restore at new addresses".</summary>
    private async Task RestoreAsync(string chain, string[] copies)
    {
        var directory = new ClusterDirectory(chain);
        var replicas = Genesis.Load(directory.GenesisFile).Validators.Select(validator => validator.Replica).ToList();
        var port = FreePorts.BasePort(replicas.Count);
        var moves = replicas.Select(replica => $"{replica.Index}=127.0.0.1:{port + replica.Index}");
        await RunAsync(chain, "addresses", "--move", string.Join(',', moves), "--out", directory.GenesisFile);
        var genesis = Genesis.Load(directory.GenesisFile);
        var nodes = replicas.ConvertAll(replica => directory.NodeSettings(replica));
        foreach (var settings in nodes)
            await RunAsync(chain, ["restore", .. copies, "--data", settings.DataDirectory, "--lost-chain"]);
        await LostChain.SalvageAsync(chain, nodes.ConvertAll(settings => (settings.KeyFile, settings.DataDirectory)), copies);
        foreach (var settings in nodes)
        {
            _signers.Add(ReplicaKeyFile.Load(settings.KeyFile, genesis));
            var alone = settings with { Ops = settings.Ops with { Enabled = false } };
            _nodes.Add(await ReplicaNode.StartAsync(alone, genesis, _signers[^1], MachineOf(chain), []));
        }
    }
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

/// <summary>Opens a chain of typed format 5 that 0.7.0 wrote, and replays its blocks against their checksums.</summary>
/// <remarks>
/// Before and after its only checkpoint, the chain received parcels, printed pages, and began a burst of twenty timers. The checkpoint has
/// the rest of the first burst, and the replica was killed during the second. After the checkpoint, large commands also overfilled a
/// block, and one parcel needed exactly the budget of table operations.
/// </remarks>
[Collection(StoredFiles.FixedPorts)]
[Trait("Run", "long")]
public sealed class StoredWarehouseTests : IAsyncLifetime
{
    private const string Differs = "has other results or rows than when it was first executed";

    private readonly TemporaryDirectory _files = new();
    private readonly string _chain;
    private readonly Genesis _genesis;
    private readonly ReplicaSigner _signer;
    private readonly DateTimeOffset _restart;
    private readonly EarlierRuntime _runtime;
    private ReplicaNode? _node;

    public StoredWarehouseTests()
    {
        _chain = _files.Extract("format-8/warehouse");
        _genesis = Genesis.Load(GenesisFile);
        _signer = ReplicaKeyFile.Load($"{_chain}/replica-0.key", _genesis);
        // Responses expire after a day, so the clock is set back.
        _restart = DateTimeOffset.Parse(File.ReadAllText($"{_chain}/stopped"), CultureInfo.InvariantCulture).AddMinutes(10);
        _runtime = new EarlierRuntime(_restart);
    }

    private string GenesisFile => $"{_chain}/genesis.json";

    private AuditPlan Audit => new(GenesisFile, [$"{_chain}/archive"]) { ExportFile = $"{_chain}/commands" };

    private DrillPlan Drill => new(GenesisFile, $"{_chain}/chain.backup");

    [Fact]
    public void The_archive_passes_its_audit_with_the_same_results_checksums_and_checkpoint()
    {
        var report = Audit.Run(new Warehouse());

        Assert.Contains("certified checkpoint", report, StringComparison.Ordinal);
        Assert.Contains("equal their stored", report, StringComparison.Ordinal);
        StoredFiles.AssertExportIsExpected(_chain);
    }

    [Fact]
    [Trait("Run", "long")]
    public void The_backup_passes_a_drill() =>
        Assert.StartsWith("A restored data directory opens", Drill.Run(new Warehouse()), StringComparison.Ordinal);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Run", "long")]
    public async Task The_replica_keeps_its_index_changes_and_responses_and_finishes_the_burst(bool isOnDisk)
    {
        await StartAsync(new Warehouse(), isOnDisk);
        using var alice = ClientCredentials.Load($"{_chain}/alice.key", $"{_chain}/alice.grant");
        await using var client = await HotStuffClient.ConnectAsync(
            new ClientOptions { Genesis = _genesis, ConnectTimeout = Eventually.Deadline, Credentials = alice }.On(_runtime));
        var house = new TypedClient(client);
        using var bound = new CancellationTokenSource(Eventually.Deadline);
        var parcels = (await File.ReadAllLinesAsync($"{_chain}/parcels.expected")).Select(Guid.Parse).ToList();
        var changes = await File.ReadAllLinesAsync($"{_chain}/changes.expected");

        Assert.Equal(parcels[0], await house.SendAsync(new ReceiveParcel(["all", "first-0", "all"]), "first-0"));
        parcels.Add(await house.SendAsync(new ReceiveParcel(["all"])));

        // The index lists equal keys by id, and the file has the ids in the order of their creation.
        Assert.Equal(parcels, await house.ReadAsync(new FindParcels("all")));
        Assert.Equal(parcels[4], Assert.Single(await house.ReadAsync(new FindParcels("second-1"))));
        Assert.Equal(changes, await house.ChangesAsync(default, bound.Token).Take(changes.Length).Select(LineOf).ToListAsync(bound.Token));
        var copies = await house.ReadAsync(new ListCopies());
        Assert.Equal((40, 3), (copies.Length, copies.Count(time => time >= _restart)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_checksums_of_the_archive_the_backup_and_the_replica_each_stop_rules_with_a_budget_of_one_operation_less()
    {
        Assert.Contains(Differs, Assert.ThrowsAny<Exception>(() => Audit.Run(new Stricter())).Message, StringComparison.Ordinal);
        Assert.Contains(Differs, Assert.ThrowsAny<Exception>(() => Drill.Run(new Stricter())).Message, StringComparison.Ordinal);

        var stopped = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            var node = await StartAsync(new Stricter(), isOnDisk: true);
            throw new InvalidOperationException($"{await node.WhenStopped.Soon()}");
        });
        Assert.Contains(Differs, stopped.Message, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public Task InitializeAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        if (_node is not null)
            await _node.StopAsync();
        _signer.Dispose();
        _files.Dispose();
    }

    private static string LineOf(Change change)
    {
        var rows = change.Rows!.Select(row => $"{row.Table} {Text(row.Key)} {Text(row.Row)}\n");
        return $"{change.Position} {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(rows))))}";

        static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
    }

    private async Task<ReplicaNode> StartAsync(Warehouse machine, bool isOnDisk)
    {
        var stored = new ClusterDirectory(_chain).NodeSettings(new ReplicaId(0));
        var settings = stored with { Ops = stored.Ops with { Enabled = false }, State = new StateSettings(isOnDisk) };
        return _node = await ReplicaNode.StartCheckedAsync(
            new NodeEnvironment(_runtime), _ => { }, settings, _genesis, _signer, machine, [], null, null, default);
    }

    private sealed class Stricter : Warehouse
    {
        public override long MaxTableOperationsIn(int version) => 99_999;
    }
}

using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[CollectionDefinition(nameof(RecordedChain))]
public sealed class RecordedChainUsers : ICollectionFixture<RecordedChain>;

/// <summary>
/// A running chain of four replicas, with an archive and three backups: before the first checkpoint, of a full snapshot in epoch 0, and of
/// an incremental snapshot in epoch 1. Each command increments one counter.
/// </summary>
public sealed class RecordedChain : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public RecordedChain() => ListedKey = ClientKey.Create(PathOf("listed.key"));

    public Genesis Genesis => Nodes.Genesis;

    /// <summary>The finished archive of r0, which is stopped.</summary>
    public string Archive => PathOf("archive");

    /// <summary>Only r1 lists this key.</summary>
    internal ClientKey ListedKey { get; }

    public int Commands { get; private set; }

    internal TestNodes Nodes { get; } = new(
        4, ChainOptions.Default.Limits with { SnapshotBlocks = 16, MaxBlockBytes = 16 * 1024, MaxCommandBytes = 8192, PagedCheckpoints = false });

    public string PathOf(string name) => Path.Combine(_files.Path, name);

    /// <summary>The counter's value when a backup began.</summary>
    public int CountIn(string backup) => _counts[backup];

    public async Task InitializeAsync()
    {
        await Nodes.StartAsync(0, $"archive-directory = {HoconPath.Quote(Archive)}", durable: true);
        await Nodes.StartAsync(1, $"backup-keys = [\"{ListedKey}\"]", durable: true);
        await Nodes.StartAsync(2, durable: true);
        await Nodes.StartAsync(3, durable: true);
        await using var client = await Nodes.ConnectAsync();
        await IncrementAsync(client, 1);
        await BackUpAsync("young");
        // Several chunks and pages, and a page that is larger than a chunk.
        await Task.WhenAll(Enumerable.Range(0, 12).Select(i => client.SubmitAsync(
            KeyValueCommand.Put([(byte)i], new byte[i == 0 ? 8000 : 1500])).AsTask()));
        await IncrementUntilCheckpointAsync(client, "full", Epoch.Genesis);

        var current = Nodes.Nodes[0].Configuration;
        Assert.Null(Nodes.Nodes[0].Propose(Nodes.Draft(current, current.Limits with { PagedCheckpoints = true })));
        await Eventually.Holds(() => Nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));
        await IncrementUntilCheckpointAsync(client, "paged", new Epoch(1));
        await IncrementAsync(client, 2);
        var height = (await Nodes.StatusAsync()).Max(status => status!.Executed);
        await Eventually.Holds(() => IsArchived(height));
        await Nodes.Nodes[0].StopAsync();
    }

    public async Task DisposeAsync()
    {
        await Nodes.DisposeAsync();
        ListedKey.Dispose();
        _files.Dispose();
    }

    internal async Task<Backup> BackUpAsync(Stream file, BackupKey key, int? from = null)
    {
        await new BackupWriter(Nodes.ClientOptions, key, file) { From = from is { } index ? new ReplicaId(index) : null }
            .WriteAsync(CancellationToken.None);
        return new Backup(file, "the backup", Genesis);
    }

    private bool IsArchived(Height height)
    {
        try
        {
            var plan = new AuditPlan(SaveGenesis(), [Archive]) { MinHeight = height.Number };
            return !plan.Verify().Contains("not audited", StringComparison.Ordinal);
        }
        catch (StoreException)
        {
            return false;
        }
    }

    public string SaveGenesis()
    {
        if (!File.Exists(PathOf("genesis.json")))
            Genesis.Save(PathOf("genesis.json"));
        return PathOf("genesis.json");
    }

    private async Task IncrementAsync(HotStuffClient client, int times)
    {
        for (var i = 0; i < times; i++, Commands++)
            await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
    }

    private async Task IncrementUntilCheckpointAsync(HotStuffClient client, string name, Epoch epoch)
    {
        await IncrementAsync(client, 16);
        await Eventually.Holds(async () => (await BackUpAsync(name)).Checkpoint?.Statement.Epoch == epoch);
    }

    private async Task<Backup> BackUpAsync(string name)
    {
        _counts[name] = Commands;
        using var keys = Nodes.KeysOf(2).CreateSigner();
        await using var file = File.Create(PathOf(name));
        return await BackUpAsync(file, BackupKey.Of(keys));
    }
}

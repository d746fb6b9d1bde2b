using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json.Nodes;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Typed.Tests;

/// <summary><c>inspect history</c> with <c>--since</c>, <c>--until</c> and <c>--backups</c>.</summary>
public sealed class ArchivedHistoryTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task A_history_between_two_blocks_executes_only_from_the_nearest_checkpoint_to_its_end()
    {
        var (archive, backups) = (_files.File("archive"), Directory.CreateDirectory(_files.File("backups")).FullName);
        await using var cluster = await TestCluster.CreateAsync<Counter>(new TestClusterOptions
        {
            Replicas = 1,
            Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 16 },
            Configure = (_, host) => host.Configuration["HotStuff:ArchiveDirectory"] = archive,
        });
        var (genesis, counts) = (Genesis.Load(cluster.GenesisFile), new List<Counted>());
        var firstAfter = new List<Counted>();
        foreach (var name in (string[])["c.backup", "a.backup.gz", "b.backup"])
        {
            var (earlier, checkpoint) = (await CountAsync(), 0L);
            await Eventually.Holds(async () =>
            {
                await CountAsync();
                checkpoint = await BackUpAsync(cluster, genesis, Path.Combine(backups, name));
                return checkpoint > earlier.Height;
            });
            await CountAsync();
            firstAfter.Add(counts.First(one => one.Height > checkpoint));
        }

        await CountAsync();
        await cluster.KillAsync(0);
        await File.WriteAllTextAsync(Path.Combine(backups, "torn.backup"), "torn");
        var (first, last, skipped) = (firstAfter[1], firstAfter[2], new List<string>());
        var (since, until) = (new BlockBound(first.Height), new BlockBound(Time: last.Time));

        Assert.Equal("a.backup.gz", Path.GetFileName(Nearest(since)));
        Assert.Contains("torn.backup", Assert.Single(skipped), StringComparison.Ordinal);
        Assert.Equal("c.backup", Path.GetFileName(Nearest(new(Time: counts[first.Number - 2].Time))));
        Assert.Null(Nearest(new(Height: 1)));
        int[] expected = [.. counts.Skip(first.Number - 1).Where(one => one.Time <= last.Time).Select(one => one.Number).Reverse()];
        var (fromGenesis, fromBackup) = (new Counter(), new Counter());
        Assert.Equal(expected, History(fromGenesis, backup: null, since, until));
        Assert.Equal(expected, History(fromBackup, "c.backup", since, until));
        Assert.Equal((expected[0], expected[0] - firstAfter[0].Number + 1), (fromGenesis.Executions, fromBackup.Executions));
        Assert.Equal([firstAfter[0].Number], History(new Counter(), "c.backup", new(firstAfter[0].Height), new(firstAfter[0].Height)));
        var tooLate = Assert.Throws<StoreException>(() => History(new Counter(), "b.backup", since, until: null));
        Assert.Contains("name an older backup", tooLate.Message, StringComparison.Ordinal);
        var reversed = Assert.Throws<StoreException>(() => History(new Counter(), null, new(last.Height), new(Time: counts[0].Time)));
        Assert.StartsWith("--since is later than --until", reversed.Message, StringComparison.Ordinal);
        var beyond = Assert.Throws<StoreException>(() => History(new Counter(), null, new(Time: last.Time.AddDays(1)), until: null));
        Assert.StartsWith("--since is later than the archive", beyond.Message, StringComparison.Ordinal);
        // No block has this time.
        Assert.Empty(History(new Counter(), null, new(Time: first.Time.AddTicks(1)), new(Time: first.Time.AddTicks(2))));

        async Task<Counted> CountAsync()
        {
            counts.Add(await new TypedClient(cluster.Client).SendAsync(new Count()));
            return counts[^1];
        }

        string? Nearest(BlockBound start) => NearestBackup.In(backups, start, [archive], genesis, WorkProgress.None, skipped.Add);

        IEnumerable<int> History(Counter machine, string? backup, BlockBound since, BlockBound? until)
        {
            var request = new ViewRequest(InspectedView.History, Limit: 1_000) { Rows = new("counts") { Key = "0" } };
            var file = backup is null ? null : Path.Combine(backups, backup);
            var page = new PartialRowHistoryPlan(cluster.GenesisFile, file, [archive], request, ExportFile: null, since, until).Run(machine);
            return JsonNode.Parse(page)!["items"]!.AsArray().Select(change => (int)change!["rows"]![0]!["row"]!);
        }
    }

    /// <summary>Returns the height of the backup's checkpoint.</summary>
    private static async Task<long> BackUpAsync(TestCluster cluster, Genesis genesis, string path)
    {
        using var key = ReplicaKeyFile.Load(Path.Combine(Path.GetDirectoryName(cluster.GenesisFile)!, "replica-0.key"), genesis);
        using var backup = new MemoryStream();
        await new BackupWriter(new ClientOptions { Genesis = genesis }, BackupKey.Of(key), backup).WriteAsync(CancellationToken.None);
        await using var file = File.Create(path);
        await using Stream content = path.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionMode.Compress) : file;
        await content.WriteAsync(backup.ToArray());
        backup.Position = 0;
        return new Backup(backup, path, genesis).Checkpoint?.Height.Number ?? 0;
    }

    public sealed record Counted(int Number, long Height, DateTimeOffset Time);

    public sealed record Count : ICommand<Counted>;

    public sealed class Counter : TypedStateMachine
    {
        private static readonly ConcurrentDictionary<Counter, int> Runs = new();

        private readonly Table<int, int> _counts = new("counts");

        public int Executions => Runs[this];

        public Counted Apply(Count count)
        {
            Runs.AddOrUpdate(this, 1, (_, runs) => runs + 1);
            return new Counted(_counts[0] = _counts.GetValueOrDefault(0) + 1, State.Context.Height.Number, Now);
        }
    }
}

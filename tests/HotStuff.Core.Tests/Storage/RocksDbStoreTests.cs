using System.Runtime.Versioning;
using CsCheck;
using HotStuff.Consensus;
using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

[Trait("Run", "long")]
public sealed class RocksDbStoreWithoutFsyncTests() : RocksDbStoreTests(withFsync: false)
{
    [Fact]
    [Trait("Run", "long")]
    public void The_directory_is_smaller_than_the_data_written_and_pruned() => WriteAndPrune(rounds: 75);

    [Fact]
    public void A_restored_copy_is_rejected_by_a_generation_file_that_was_updated_while_the_store_was_open()
    {
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        var copy = CopyData("copy");

        // As after a kill: not closed.
        for (var i = 0; i < 1_100; i++)
            Store.Persist(RecordOf(GenesisBlock));
        File.Copy(Path.Combine(Data, "record.generation"), Path.Combine(copy, "record.generation"), overwrite: true);
        AssertRefused("it is at record 1, but record 1001 was written", copy);
    }
}

/// <summary>
/// The guarantees of a store on disk beyond <see cref="ReplicaStoreContract"/>: it survives a stop or a crash, or reports why not.
/// </summary>
public abstract partial class RocksDbStoreTests(bool withFsync) : ReplicaStoreContract
{
    private readonly Durability _durability = withFsync ? Durability.Fsync : Durability.Os;
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-store-");

    private protected string Data => Path.Combine(_directory.FullName, "data");

    private protected override IReplicaStore Open() => ReplicaStores.Open(Data, _durability, Chain, Limits);

    protected override void CleanUp() => _directory.Delete(recursive: true);

    [Fact]
    public void Pruning_checkpoint_restarts_and_evidence_survive_reopening()
    {
        var blocks = After(GenesisBlock, 12);
        Store.Commit(blocks[..6]);
        Store.Prune(new Height(4));
        Store.Keep(Double(replica: 1, view: 1));
        Close();
        AssertKept(blocks[..6], from: 4);
        Assert.Equal([Double(replica: 1, view: 1)], Store.Evidence);
        Assert.False(Store.Keep(Double(replica: 1, view: 1)));
        Store.Put([blocks[10]]);
        Store.Restart(blocks[8]);
        Close();
        AssertKept(blocks[..9], from: 9);
        Assert.Equal(blocks[8].Height, Store.CommittedHeight);
        Assert.Equal([blocks[10].Id], Ids(Store.Uncommitted()));
        Store.Commit([blocks[9]], blocks[10].Justify);
        Close();
        Assert.Equal(blocks[10].Justify, Store.LastCertificate);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void Only_the_owner_may_enter_the_directory_also_when_an_earlier_version_let_others_in()
    {
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Store.LoadRecord();
        Assert.Equal(OwnerOnly, File.GetUnixFileMode(Data));
        Close();
        File.SetUnixFileMode(Data, OwnerOnly | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);

        Store.LoadRecord();

        Assert.Equal(OwnerOnly, File.GetUnixFileMode(Data));
    }

    [Fact]
    public void Data_of_an_epoch_with_larger_blocks_is_readable_in_one_with_smaller_blocks()
    {
        Store.Commit([Child(GenesisBlock, 1, size: 50_000)]);
        var contents = new byte[300_000];
        var manifest = SnapshotManifest.Of(Store.FindCommitted(new Height(1))!, new(contents), Limits.SnapshotChunkBytes);
        Store.Snapshots.Write(manifest, new(contents));
        Close();

        using var store = ReplicaStores.Open(Data, _durability, Chain, Limits with { MaxBlockBytes = 1024, MaxCommandBytes = 100 });

        Assert.Equal(50_000, Assert.Single(store.FindCommitted(new Height(1))!.Batches).Body.Length - 3);
        Assert.Equal(contents, store.Snapshots.ReadAll(Assert.Single(store.Snapshots.All).Manifest.Digest));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Pruning_does_not_rewrite_the_retained_blocks()
    {
        const long Megabyte = 1_000_000;
        var tip = Commit(GenesisBlock, 400);
        await Eventually.Holds(() => Tables().Sum(table => table.Length) > 60 * Megabyte);
        Store.Prune(new Height(100));
        var kept = Tables();

        Commit(tip, 600);
        await Eventually.Holds(() => Tables().Sum(table => table.Length) > kept.Sum(table => table.Length) + (90 * Megabyte));

        // RocksDB may delete the files of pruned data only later.
        var left = Tables().Select(table => table.Name).ToHashSet();
        Assert.InRange(kept.Where(table => !left.Contains(table.Name)).Sum(table => table.Length), 0, 20 * Megabyte);

        Block Commit(Block parent, int count)
        {
            foreach (var block in After(parent, count, size: 200_000))
            {
                Store.Commit([block]);
                parent = block;
            }

            return parent;
        }

        // The tables that hold blocks. Block ids and similar data are in small tables.
        FileInfo[] Tables() => [.. new DirectoryInfo(Data).GetFiles("*.sst").Where(table => table.Exists && table.Length > Megabyte)];
    }

    [Fact]
    [Trait("Run", "long")]
    public void The_directory_size_stays_bounded_by_the_retained_data() => WriteAndPrune(rounds: 150);

    // Writes 2 MB each round, and keeps as much.
    private protected void WriteAndPrune(int rounds)
    {
        var block = GenesisBlock;
        for (var round = 0; round < rounds; round++)
        {
            var blocks = After(block, 20, size: 100_000);
            Store.Commit(blocks);
            block = blocks[^1];
            Store.Prune(new Height(block.Height.Number - 20));
        }

        Close();

        // The limit includes the log of up to 64 MB besides the retained data.
        Assert.InRange(Directory.GetFiles(Data, "*", SearchOption.AllDirectories).Sum(file => new FileInfo(file).Length), 0, 110_000_000);
    }

    [Fact]
    public void All_data_survives_reopening()
    {
        var blocks = After(GenesisBlock, 6);
        var loser = Child(GenesisBlock, 9);
        Store.Put([loser, .. blocks[..4]]);
        Store.Persist(RecordOf(blocks[4]), blocks[4]);
        Store.Commit(blocks[..3]);
        Close();

        Assert.Equal(RecordOf(blocks[4]), Store.LoadRecord());
        Assert.Equal(new Height(3), Store.CommittedHeight);
        Assert.Equal(Ids(blocks[..3]), Ids(blocks[..3].Select(block => Store.FindCommitted(block.Height)!)));
        Assert.Equal(Ids(blocks[3..5]), Ids(Store.Uncommitted()));
        Assert.Null(Store.Find(loser.Id));
        Assert.True(Store.Find(blocks[4].Id)!.Encoded.Span.SequenceEqual(blocks[4].Encoded.Span));

        Store.Commit(blocks[3..]);
        Close();
        Assert.Equal(blocks[5].Id, Store.FindCommitted(new Height(6))!.Id);
        Assert.Empty(Store.Uncommitted());
    }

    [Theory]
    [InlineData("commands")]
    [InlineData("flush")]
    [InlineData("close")]
    public void A_commit_is_in_the_files_if_it_has_commands_and_after_a_flush_or_a_close(string reason)
    {
        Store.Commit(After(GenesisBlock, 1, size: reason == "commands" ? 10 : 0));
        if (reason == "flush")
            Store.Flush();
        if (reason == "close")
            Close();

        using var copy = ReplicaStores.Open(CopyData("copy"), _durability, Chain, Limits);
        Assert.Equal(new Height(1), copy.CommittedHeight);
    }

    [Fact]
    public void Any_record_comes_back_from_disk() => Records.Sample(
        record =>
        {
            Store.Persist(record);
            Close();
            Assert.Equal(record, Store.LoadRecord());
        },
        iter: 5,
        threads: 1);

    [Fact]
    [Trait("Run", "long")]
    public void A_store_of_many_large_blocks_comes_back_from_its_files()
    {
        var blocks = After(GenesisBlock, 100, size: 60_000);
        for (var i = 0; i < blocks.Length; i++)
        {
            Store.Persist(RecordOf(blocks[i]), blocks[i]);
            if (i >= 3)
                Store.Commit(blocks[(i - 3)..(i - 2)]);
        }

        Close();
        Assert.Equal(new Height(97), Store.CommittedHeight);
        Assert.Equal(Ids(blocks[..97]), Ids(Enumerable.Range(1, 97).Select(height => Store.FindCommitted(new Height(height))!)));
        Assert.Equal(Ids(blocks), Ids(blocks.Select(block => Store.Find(block.Id)!)));
        Assert.Equal(Ids(blocks[97..]), Ids(Store.Uncommitted()));
    }

    [Fact]
    public void A_crash_that_truncates_the_log_leaves_an_earlier_consistent_state() => LoseEndsOfLog(crashes: TestDepth.Of(4));

    [Fact]
    [Trait("Run", "long")]
    public void Many_crashes_that_truncate_the_log_leave_an_earlier_consistent_state() => LoseEndsOfLog(crashes: 20);

    private void LoseEndsOfLog(int crashes)
    {
        var beginning = LengthWhenOpened();
        var blocks = After(GenesisBlock, 30);
        for (var i = 0; i < blocks.Length; i++)
        {
            Store.Persist(RecordOf(blocks[i]), blocks[i]);
            Store.Put([Child(i == 0 ? GenesisBlock : blocks[i - 1], 100 + i)]);
            if (i >= 2)
                Store.Commit(blocks[(i - 2)..(i - 1)]);
        }

        // A new store's first write is synced, and is not in the file of the latest write batches.
        var least = VoteLog.Read(Data) is { HaveTheEnd: true } ? beginning : 0;
        var log = LogFile();
        var copies = 0;
        Gen.Double.Unit.Sample(
            part =>
            {
                // Delete the number of the last synced write, because otherwise only unsynced writes may be lost.
                var copy = CopyData($"copy{copies++}");
                File.Delete(Path.Combine(copy, "log.flushed"));
                using (var end = File.OpenWrite(Path.Combine(copy, Path.GetFileName(log))))
                    end.SetLength(least + (long)((end.Length - least) * part));

                using var store = ReplicaStores.Open(copy, _durability, Chain, Limits);
                var votes = store.LoadRecord()?.LastVote!.Statement.View.Number ?? 0;
                var commits = store.CommittedHeight.Number;
                Assert.InRange(commits, Math.Max(0, votes - 3), Math.Max(0, votes - 2));
                Assert.Equal(Ids(blocks[..(int)votes]), Ids(blocks[..(int)votes].Select(block => store.Find(block.Id)!)));
                Assert.All(blocks[..(int)commits], block => Assert.Equal(block.Id, store.FindCommitted(block.Height)!.Id));
                Assert.All(store.Uncommitted(), block => Assert.InRange(block.Height.Number, commits + 1, votes));
                Assert.All(blocks[(int)votes..], block => Assert.Null(store.Find(block.Id)));

                var next = blocks[Math.Min((int)votes, blocks.Length - 1)];
                store.Persist(RecordOf(next), next);
                store.Dispose();
                using var again = ReplicaStores.Open(copy, _durability, Chain, Limits);
                Assert.Equal(RecordOf(next), again.LoadRecord());
                Assert.Equal(commits, again.CommittedHeight.Number);
            },
            iter: crashes,
            threads: 1);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_killed_process_has_lost_nothing_that_it_had_persisted_and_leaves_no_clean_stop()
    {
        StopCleanly();
        var said = 0L;
        using (var child = StartWriter())
        {
            Assert.Equal("open", await child.ReadLineAsync());
            while (said < 40)
                said = long.Parse((await child.ReadLineAsync())!);
            child.Kill();
            while (await child.ReadLineAsync() is { } line)
                said = long.TryParse(line, out var height) ? Math.Max(said, height) : said;
        }

        Assert.False(Store.WasStoppedCleanly);
        var vote = Store.LoadRecord()!.LastVote!.Statement;
        Assert.True(vote.View.Number >= said);
        Assert.Equal(vote.View, Store.Find(vote.Block)!.View);
        Assert.True(Store.CommittedHeight.Number >= said - 1);
        Assert.Equal(Store.FindCommitted(Store.CommittedHeight)!.Id, Store.Uncommitted()[0].Parent);
    }

    [Fact]
    public void A_closed_store_rejects_calls_and_may_be_closed_again()
    {
        var store = Open();
        store.Dispose();
        store.Dispose();

        Assert.Throws<ObjectDisposedException>(() => store.LoadRecord());
        Assert.Throws<ObjectDisposedException>(() => store.Put(After(GenesisBlock, 1)));
        Assert.Throws<ObjectDisposedException>(() => store.Find(default));
    }

    private ChildProcess StartWriter() => ChildProcess.Start(Limits.SignedCommands ? "write" : "write unsigned", Data, _durability);

    /// <summary>Creates a store as a binary of data format 1 does.</summary>
    private protected void CreateOfFormat1()
    {
        ReplicaStores.Open(Data, Durability.Fsync, Chain, Limits).Dispose();
        ChangeRaw(raw => raw.Put("format"u8, [0, 0, 0, 1], raw.GetColumnFamily("meta")));
        File.Delete(Path.Combine(Data, "batches.flushed"));
    }

    /// <summary>The length of the log when it contains only a new store's first write.</summary>
    private protected long LengthWhenOpened()
    {
        Store.LoadRecord();
        return new FileInfo(LogFile()).Length;
    }

    private protected string LogFile() => Directory.EnumerateFiles(Data, "*.log").Max(StringComparer.Ordinal)!;

    private protected string CopyData(string name)
    {
        var copy = _directory.CreateSubdirectory(name).FullName;
        // On Windows, nobody else can open the empty lock file of an open store.
        foreach (var file in Directory.EnumerateFiles(Data).Where(file => Path.GetFileName(file) != "LOCK"))
            File.WriteAllBytes(Path.Combine(copy, Path.GetFileName(file)), OpenFile.ReadBytes(file));
        return copy;
    }

    private protected void AssertRefused(string why, string directory)
    {
        var message = Assert.Throws<StoreException>(() => ReplicaStores.Open(directory, _durability, Chain, Limits)).Message;
        Assert.Contains(why, message, StringComparison.Ordinal);
        Assert.Contains(directory, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }
}

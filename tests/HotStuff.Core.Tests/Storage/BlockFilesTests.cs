using HotStuff.Consensus;
using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

[Trait("Run", "long")]
public sealed class BlockFilesTests : IDisposable
{
    private const int Large = 100_000;

    private readonly string _data = Directory.CreateTempSubdirectory("hotstuff-files-").FullName;

    private string[] Files => Directory.Exists(Path.Combine(_data, "blocks")) ? Directory.GetFiles(Path.Combine(_data, "blocks")) : [];

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Theory]
    [InlineData(Durability.Fsync)]
    [InlineData(Durability.Os)]
    internal void Large_blocks_are_not_in_the_log_and_survive_a_restart_with_any_durability(Durability later)
    {
        var blocks = After(GenesisBlock, 6, Large);
        using (var store = Open())
        {
            store.Persist(RecordOf(blocks[^1]), blocks);
            store.Commit(blocks[..4]);
            Assert.InRange(Directory.GetFiles(_data, "*.log").Sum(log => new FileInfo(log).Length), 1, Large);
        }

        using var again = Open(later);
        Assert.Equal(Ids(blocks[4..]), Ids(again.Uncommitted()));
        Assert.All(blocks, block => Assert.Equal(block.Encoded.ToArray(), again.Find(block.Id)!.Encoded.ToArray()));
    }

    [Fact]
    public void A_block_of_more_batches_than_one_system_call_takes_survives_a_restart()
    {
        CommandBatch[] batches =
            [.. Enumerable.Range(1, 3_000).Select(i => Formats.Default.CreateBatch(new ClientId(7), i, [new byte[9]]))];
        var block = Formats.Default.CreateBlock(
            Chain, Epoch.Genesis, new View(1), new Height(1), default, Block.GenesisCertificate(Chain), batches);
        using (var store = Open())
            store.Persist(RecordOf(block), block);

        using var again = Open();
        Assert.Single(Files);
        Assert.Equal(3_000, again.Find(block.Id)!.CommandCount);
    }

    [Fact]
    public void A_chain_without_batch_digests_has_no_block_files()
    {
        var formats = new Formats(Limits with { BatchDigests = false });
        using var store = RocksDbStore.Open(_data, Chain, formats.Limits, Durability.Fsync);
        Vote(store, After(GenesisBlock, 2, Large, formats));

        Assert.Empty(Files);
    }

    [Fact]
    public void Small_blocks_and_writes_without_an_fsync_use_no_file()
    {
        using var store = Open();
        var small = After(GenesisBlock, 2);
        var large = After(small[^1], 2, Large);
        Vote(store, small);
        store.Put(large[..1]);
        store.Commit(large);

        Assert.Empty(Files);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_file_is_used_again_once_all_its_blocks_are_pruned_and_deleted_if_nothing_needs_it()
    {
        var blocks = After(GenesisBlock, 6, BlockFiles.FileBytes / 2);
        using (var store = Open())
        {
            Vote(store, blocks[..4]);
            store.Prune(blocks[3].Height);
            Vote(store, blocks[4..]);
            Assert.Equal(2, Files.Length);
        }

        using var again = Open();
        Assert.Equal(Ids(blocks[3..]), Ids(blocks[3..].Select(block => again.FindCommitted(block.Height)!)));
        Assert.Null(again.Find(blocks[0].Id));
        again.Prune(blocks[5].Height);
        again.Prune(blocks[5].Height);
        Assert.Single(Files);
        Assert.NotNull(again.FindCommitted(blocks[5].Height));
    }

    [Fact]
    public void A_file_is_kept_for_its_highest_block_though_a_lower_one_came_later()
    {
        var (small, high) = (After(GenesisBlock, 2), After(GenesisBlock, 3, Large)[^1]);
        using (var store = Open())
        {
            store.Persist(RecordOf(high), high, Child(GenesisBlock, 9, Large));
            store.Commit(small);
        }

        using var again = Open();
        again.Prune(small[^1].Height);
        again.Prune(small[^1].Height);
        Assert.Equal([high.Id], Ids(again.Uncommitted()));
    }

    [Theory]
    [InlineData("changed")]
    [InlineData("cut")]
    [InlineData("deleted")]
    public void Damage_of_a_file_is_noticed(string damage)
    {
        var block = Child(GenesisBlock, 1, Large);
        using (var store = Open())
            store.Persist(RecordOf(block), block);
        var file = Assert.Single(Files);
        var bytes = File.ReadAllBytes(file);
        bytes[Large / 2] ^= 1;
        File.WriteAllBytes(file, damage == "cut" ? bytes[..100] : bytes);
        if (damage == "deleted")
            File.Delete(file);

        // A missing file is noticed at the start, other damage at the first read.
        using var again = damage == "deleted" ? null : Open();
        var problem = Assert.Throws<StoreException>(() => again is null ? Open() : again.Find(block.Id));
        Assert.Matches("is damaged .*blocks/0", problem.Message);
    }

    [Fact]
    public void A_missing_file_is_noticed_at_the_start_although_a_crash_left_a_lower_file_without_blocks()
    {
        Open().Dispose();
        Directory.CreateDirectory(Path.Combine(_data, "blocks"));
        File.WriteAllBytes(Path.Combine(_data, "blocks", "0"), []);
        var block = Child(GenesisBlock, 1, Large);
        using (var store = Open())
            store.Persist(RecordOf(block), block);
        File.Delete(Path.Combine(_data, "blocks", "1"));

        Assert.Contains("blocks/1 is missing", Assert.Throws<StoreException>(() => Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_reader_that_pruning_has_overtaken_finds_no_block_and_no_damage()
    {
        var (old, small) = (Child(GenesisBlock, 1, Large), Child(Child(GenesisBlock, 1, Large), 2));
        using (var store = Open())
        {
            Vote(store, [old, small]);
            store.Prune(small.Height);
            Vote(store, After(small, 1, Large));
        }

        using var database = RocksDatabase.Open(_data, Chain, replica: null, survivesPowerLoss: true);
        using var files = new BlockFiles(database);
        Assert.Null(new BlockTable(database, files, Chain, Limits with { MaxCommandBytes = Large }).Find(old.Height, old.Id));
    }

    private static void Vote(RocksDbStore store, Block[] blocks)
    {
        store.Persist(RecordOf(blocks[^1]), blocks);
        store.Commit(blocks);
    }

    private RocksDbStore Open(Durability durability = Durability.Fsync) => RocksDbStore.Open(_data, Chain, Limits, durability);
}

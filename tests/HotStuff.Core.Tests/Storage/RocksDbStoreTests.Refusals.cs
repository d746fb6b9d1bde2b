using HotStuff.Consensus;
using RocksDbSharp;
using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <summary>Stores that are rejected with a one-line reason. The tests damage them through a separate RocksDB handle.</summary>
public abstract partial class RocksDbStoreTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task A_store_that_another_process_has_open_is_refused()
    {
        using var child = ChildProcess.Start("hold", Data, _durability);
        Assert.Equal("open", await child.ReadLineAsync());
        AssertRefused("is in use by another process", Data);
    }

    [Fact]
    public void A_store_that_is_open_already_is_refused()
    {
        Store.LoadRecord();
        AssertRefused("is in use by another process", Data);
    }

    [Fact]
    public void A_store_of_another_chain_is_refused()
    {
        ReplicaStores.Open(Data, _durability, OtherChain, Limits).Dispose();
        AssertRefused($"belongs to chain {OtherChain}, not to chain {Chain}", Data);
    }

    [Fact]
    public void A_store_of_another_replica_is_refused()
    {
        ReplicaStores.Open(Data, _durability, Chain, new ReplicaId(1), Limits).Dispose();

        var refused = Assert.Throws<StoreException>(() => ReplicaStores.Open(Data, _durability, Chain, new ReplicaId(0), Limits));

        Assert.True(refused.IsWrongDirectory);
        Assert.Contains("belongs to replica r1, not to r0: start with the key file of r1", refused.Message, StringComparison.Ordinal);
        ReplicaStores.Open(Data, _durability, Chain, new ReplicaId(1), Limits).Dispose();
    }

    [Fact]
    public void A_store_without_a_replica_id_belongs_to_the_first_replica_that_opens_it()
    {
        ReplicaStores.Open(Data, _durability, Chain, Limits).Dispose();
        ReplicaStores.Open(Data, _durability, Chain, new ReplicaId(2), Limits).Dispose();

        Assert.Throws<StoreException>(() => ReplicaStores.Open(Data, _durability, Chain, new ReplicaId(0), Limits));
        ReplicaStores.Open(Data, _durability, Chain, Limits).Dispose();
    }

    [Fact]
    public void A_store_of_a_newer_format_is_refused()
    {
        Store.LoadRecord();
        ChangeRaw(raw => raw.Put("format"u8, [0, 0, 0, 3], raw.GetColumnFamily("meta")));
        AssertRefused("has format 3, but this binary supports only formats up to 2", Data);
    }

    [Fact]
    public void A_store_with_parts_that_this_program_does_not_know_is_refused()
    {
        Store.LoadRecord();
        ChangeRaw(raw => raw.CreateColumnFamily(new ColumnFamilyOptions(), "later"));
        AssertRefused("parts that this binary does not support", Data);
    }

    [Fact]
    public void A_store_with_data_and_no_format_is_refused()
    {
        Store.Put(After(GenesisBlock, 1));
        ChangeRaw(raw => raw.Remove("format"u8, raw.GetColumnFamily("meta")));
        AssertRefused("it has data but no format version", Data);
    }

    [Fact]
    public void A_path_that_is_a_file_is_refused()
    {
        File.WriteAllText(Data, "");
        AssertRefused("cannot be used", Data);
    }

    [Fact]
    public void A_missing_directory_setting_is_refused() =>
        Assert.Contains(
            "needs a data directory",
            Assert.Throws<StoreException>(() => ReplicaStores.Open("", _durability, Chain, Limits)).Message,
            StringComparison.Ordinal);

    [Fact]
    public void A_damaged_record_is_never_treated_as_missing()
    {
        Store.Persist(RecordOf(GenesisBlock));
        ChangeRaw(raw =>
        {
            var record = raw.Get("record"u8, raw.GetColumnFamily("record"));
            record[40] ^= 1;
            raw.Put("record"u8, record, raw.GetColumnFamily("record"));
        });

        var message = Assert.Throws<StoreException>(() => Store.LoadRecord()).Message;
        Assert.Contains($"The safety record in {Data} is damaged", message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_restored_copy_is_rejected_until_the_operator_acknowledges_it()
    {
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        var copy = CopyData("copy");
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        PutBack(copy);
        AssertRefused("it is at record 1, but record 2 was written", Data);
        AssertRefused("otherwise replace the disk", Data);
        AssertRefused("at most f replicas are affected at a time", Data);

        File.Delete(Path.Combine(Data, "record.generation"));
        Assert.Equal(RecordOf(GenesisBlock), Store.LoadRecord());
    }

    [Fact]
    public void A_damaged_missing_or_older_generation_file_does_not_prevent_opening()
    {
        for (var i = 0; i < 3; i++)
            Store.Persist(RecordOf(GenesisBlock));
        Close();
        var file = Path.Combine(Data, "record.generation");
        var good = File.ReadAllBytes(file);
        for (var at = 0; at < good.Length; at++)
        {
            var bytes = good.ToArray();
            bytes[at] ^= 0x40;
            File.WriteAllBytes(file, at % 2 == 0 ? bytes : bytes[..at]);
            Assert.Equal(0, StoredRecord.ReadGeneration(file));
        }

        File.WriteAllBytes(file, good[..20]);
        Assert.NotNull(Store.LoadRecord());
        Close();
        Assert.Equal(good, File.ReadAllBytes(file));
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        File.WriteAllBytes(file, good);
        Assert.NotNull(Store.LoadRecord());
    }

    [Fact]
    public void A_store_that_was_written_before_records_were_counted_is_opened()
    {
        Store.Persist(RecordOf(GenesisBlock));
        ChangeRaw(raw => raw.Remove("generation"u8, raw.GetColumnFamily("record")));
        File.Delete(Path.Combine(Data, "record.generation"));
        Assert.Equal(RecordOf(GenesisBlock), Store.LoadRecord());
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        Assert.NotNull(Store.LoadRecord());
    }

    [Fact]
    public void A_damaged_block_is_reported()
    {
        var blocks = After(GenesisBlock, 2);
        Store.Commit(blocks);
        ChangeRaw(raw => ChangeBlock(raw, blocks[0], encoded => encoded[^1] ^= 1));

        foreach (var read in new Func<Block?>[] { () => Store.Find(blocks[0].Id), () => Store.FindCommitted(blocks[0].Height) })
        {
            var message = Assert.Throws<StoreException>(() => read()).Message;
            Assert.Contains($"Block {blocks[0].Id} {blocks[0].Height} in {Data} is damaged", message, StringComparison.Ordinal);
        }

        Assert.Equal(blocks[1].Id, Store.FindCommitted(blocks[1].Height)!.Id);
    }

    [Fact]
    public void A_substituted_block_is_detected()
    {
        var blocks = After(GenesisBlock, 2);
        Store.Commit(blocks);
        ChangeRaw(raw => ChangeBlock(raw, blocks[0], encoded => blocks[1].Encoded.Span.CopyTo(encoded)));

        Assert.Contains("it is another block", Assert.Throws<StoreException>(() => Store.Find(blocks[0].Id)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_whose_last_committed_block_is_missing_is_refused()
    {
        var blocks = After(GenesisBlock, 2);
        Store.Commit(blocks);
        ChangeRaw(raw => raw.Remove(BlockKey(blocks[1]), raw.GetColumnFamily("blocks")));
        AssertRefused($"block {blocks[1].Id} h2 is missing", Data);
    }

    // Restores the old database, and keeps the current generation file.
    private void PutBack(string copy)
    {
        foreach (var file in Directory.EnumerateFiles(Data).Where(file => Path.GetFileName(file) != "record.generation"))
            File.Delete(file);
        foreach (var file in Directory.EnumerateFiles(copy).Where(file => Path.GetFileName(file) != "record.generation"))
            File.Copy(file, Path.Combine(Data, Path.GetFileName(file)));
    }

    private protected void ChangeRaw(Action<RocksDb> change)
    {
        Close();
        var families = new ColumnFamilies();
        foreach (var name in RocksDb.ListColumnFamilies(new DbOptions(), Data))
            families.Add(name, new ColumnFamilyOptions());
        using var raw = RocksDb.Open(new DbOptions(), Data, families);
        change(raw);
    }

    private static void ChangeBlock(RocksDb raw, Block block, Action<byte[]> change)
    {
        var encoded = raw.Get(BlockKey(block), raw.GetColumnFamily("blocks"));
        change(encoded);
        raw.Put(BlockKey(block), encoded, raw.GetColumnFamily("blocks"));
    }

    private static byte[] BlockKey(Block block)
    {
        var key = new byte[8 + Digest.Size];
        var writer = new CanonicalWriter(key);
        writer.Int64(block.Height.Number);
        writer.Digest(block.Id.Hash);
        return key;
    }
}

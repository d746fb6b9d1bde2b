using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <summary>
/// A store of format 1, as created by a binary of data format 1, in which RocksDB syncs its own log on each durable write.
/// </summary>
[Trait("Run", "long")]
public sealed class RocksDbStoreOfFormat1Tests : RocksDbStoreTests
{
    public RocksDbStoreOfFormat1Tests()
        : base(withFsync: true) => Formats = Formats.Unsigned;

    private protected override IReplicaStore Open()
    {
        if (!Directory.Exists(Data))
            CreateOfFormat1();
        return base.Open();
    }

    [Fact]
    public void A_log_that_is_damaged_before_its_end_is_refused_because_it_could_hide_a_vote()
    {
        foreach (var block in After(GenesisBlock, 20))
            Store.Persist(RecordOf(block), block);
        var log = Path.Combine(CopyData("damaged"), Path.GetFileName(LogFile()));
        var bytes = File.ReadAllBytes(log);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(log, bytes);

        AssertRefused("is damaged", Path.GetDirectoryName(log)!);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_damaged_length_or_a_missing_end_in_the_log_is_not_mistaken_for_a_torn_write(bool cut)
    {
        Store.Persist(RecordOf(GenesisBlock));
        var second = (int)new FileInfo(LogFile()).Length;
        foreach (var block in After(GenesisBlock, 20))
            Store.Persist(RecordOf(block), block);
        var copy = CopyData("damaged");
        var log = Path.Combine(copy, Path.GetFileName(LogFile()));
        var bytes = File.ReadAllBytes(log);
        // A record of RocksDB's log begins with a checksum (4 bytes) and its length (2 bytes, the low one first).
        bytes[second + 5] ^= 0x40;
        File.WriteAllBytes(log, cut ? bytes[..second] : bytes);

        AssertRefused("was flushed to its log", copy);
        File.Delete(Path.Combine(copy, "log.flushed"));
        using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(GenesisBlock), store.LoadRecord());
    }
}

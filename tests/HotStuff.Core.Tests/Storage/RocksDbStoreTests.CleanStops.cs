using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <content>How a store knows whether it was stopped cleanly.</content>
public abstract partial class RocksDbStoreTests
{
    [Fact]
    public void A_clean_stop_is_known_at_the_next_start_as_long_as_the_record_is_trusted()
    {
        Assert.False(Store.WasStoppedCleanly);
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        Assert.False(Store.WasStoppedCleanly);
        StopCleanly();
        Assert.True(Store.WasStoppedCleanly);

        // Nothing was signed, so the record is still the latest.
        Close();
        Assert.True(Store.WasStoppedCleanly);
        Store.TrustRecord(isLatest: false);
        Close();
        Assert.False(Store.WasStoppedCleanly);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_process_that_is_killed_leaves_no_clean_stop_even_if_it_wrote_nothing()
    {
        StopCleanly();
        using (var child = StartWriter())
        {
            Assert.Equal("open", await child.ReadLineAsync());
            child.Kill();
            while (await child.ReadLineAsync() is not null)
            {
            }
        }

        Assert.False(Store.WasStoppedCleanly);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_program_that_does_not_know_of_clean_stops_leaves_none()
    {
        StopCleanly();
        ChangeRaw(_ => { });
        Assert.False(Store.WasStoppedCleanly);
    }

    [Fact]
    public void A_copy_of_a_cleanly_stopped_store_is_not_clean_even_with_the_original_timestamps()
    {
        StopCleanly();
        var copy = CopyData("copy");
        foreach (var file in Directory.GetFiles(copy))
        {
            var original = new FileInfo(Path.Combine(Data, Path.GetFileName(file)));
            File.SetCreationTimeUtc(file, original.CreationTimeUtc);
            File.SetLastWriteTimeUtc(file, original.LastWriteTimeUtc);
        }

        using (var restored = ReplicaStores.Open(copy, _durability, Chain, Limits))
            Assert.False(restored.WasStoppedCleanly);
        Assert.True(Store.WasStoppedCleanly);
    }

    private void StopCleanly()
    {
        Store.TrustRecord(isLatest: true);
        Close();
    }
}

using HotStuff.Consensus;

namespace HotStuff.StateStore.Tests;

public sealed class ChangedKeysTests
{
    [Fact]
    public void Neighbouring_keys_are_kept_as_ranges_and_scattered_keys_one_by_one_until_the_list_fills_up()
    {
        using var directory = new TemporaryDirectory();
        using var database = new RocksDisk(directory.Path, cacheBytes: 8 << 20).Open("live");
        var changed = new ChangedKeys { MaxBytes = 4_000 };

        Assert.Equal(20, RangesOf(height: 1, step: 1));
        Assert.Equal(256, RangesOf(height: 2, step: 10));
        Assert.Equal(10, RangesOf(height: 3, step: 2));
        Assert.Equal(256, RangesOf(height: 4, step: 10));
        Assert.Equal(2, RangesOf(height: 5, step: 10));

        int RangesOf(int height, int step)
        {
            using var batch = changed.Record(new Height(height), database.Begin([]), database);
            for (var key = 0; key < 2560; key += step)
                batch.Put([(byte)(key >> 8), (byte)key], new byte[1000]);
            batch.Commit();
            return changed.Between(new Height(height - 1), new Height(height))!.Count();
        }
    }

    [Fact]
    public void Many_short_batches_are_forgotten_although_their_keys_take_few_bytes()
    {
        var changed = new ChangedKeys();
        using var database = new MemoryDisk().Open("live");
        var last = new Height(ChangedKeys.MaxBatches);
        for (var height = Height.Genesis.Next; height <= last; height = height.Next)
            Delete(height);
        Assert.NotNull(changed.Between(Height.Genesis, last));

        Delete(last.Next);

        Assert.Null(changed.Between(Height.Genesis, last.Next));

        void Delete(Height height)
        {
            using var batch = changed.Record(height, database.Begin([]), database);
            batch.Delete("k"u8);
            batch.Commit();
        }
    }
}

using HotStuff.Consensus;

namespace HotStuff.StateStore.Tests;

public sealed class ChangedKeysTests
{
    [Fact]
    public void Many_short_batches_are_forgotten_although_their_keys_take_few_bytes()
    {
        var changed = new ChangedKeys();
        using var database = new MemoryDisk().Open("live");
        var last = new Height(ChangedKeys.MaxBatches);
        for (var height = Height.Genesis.Next; height <= last; height = height.Next)
            Delete(height);
        Assert.NotNull(changed.Between(Height.Genesis, last, long.MaxValue));

        Delete(last.Next);

        Assert.Null(changed.Between(Height.Genesis, last.Next, long.MaxValue));

        void Delete(Height height)
        {
            using var batch = changed.Record(height, database.Begin([]));
            batch.Delete("k"u8);
            batch.Commit();
        }
    }
}

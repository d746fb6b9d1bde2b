using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

public sealed class ChangedKeysTests
{
    [Fact]
    public void Many_short_batches_are_forgotten_although_their_keys_take_few_bytes()
    {
        var (changed, batch) = (new ChangedKeys(), new EntryTable());
        batch.PutRemoval("k"u8);
        var last = new Height(ChangedKeys.MaxBatches);
        for (var height = Height.Genesis.Next; height <= last; height = height.Next)
            changed.Add(height, batch);
        Assert.NotNull(changed.Between(Height.Genesis, last, long.MaxValue));

        changed.Add(last.Next, batch);

        Assert.Null(changed.Between(Height.Genesis, last.Next, long.MaxValue));
    }
}

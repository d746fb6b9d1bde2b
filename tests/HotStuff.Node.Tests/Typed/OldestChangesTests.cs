using HotStuff.StateStore;

namespace HotStuff.Typed.Tests;

public sealed class OldestChangesTests
{
    private const int Changes = 1_000;

    private readonly EntryStore _store = new(KeyValueFormat.Instance);

    [Fact]
    public void A_full_feed_on_disk_reads_many_dropped_changes_at_once_and_each_counts_towards_a_write_batch()
    {
        var (entries, oldest) = (Restore(changeBytes: 20), new OldestChanges(_store));
        var clock = new Clock { LastChange = Changes, ChangeBytes = Journal.MaxBytes };
        HashSet<long> reads = [];

        for (var number = 1; number <= Changes; number++)
        {
            Journal.Add(_store, oldest, ref clock, new byte[20]);
            Assert.Equal((number, 2L * number, Journal.MaxBytes), (clock.LastDropped, clock.DroppedHeight, clock.ChangeBytes));
            reads.Add(entries.Reads);
        }

        Assert.InRange(reads.Count, 1, 10);
        Assert.InRange(entries.Reads, Changes, Changes + 10);
    }

    [Fact]
    public void Changes_that_were_read_ahead_are_forgotten_when_another_state_is_restored()
    {
        var oldest = new OldestChanges(_store);
        Restore(changeBytes: 20);
        oldest.Take(new Clock { LastChange = Changes });

        Restore(changeBytes: 30);

        Assert.Equal(Journal.SizeOf(new byte[30]), oldest.Take(new Clock { LastChange = Changes, LastDropped = 1 })?.Size);
    }

    private OverlayEntries Restore(int changeBytes)
    {
        var entries = new OverlayEntries(new MemoryDisk().Open("live"), _ => { });
        using var loader = new EntryLoader(entries.Database);
        for (var number = 1; number <= Changes; number++)
            loader.Add(Journal.KeyOf(number), [.. OwnKeys.BytesOf(2 * number), .. new byte[changeBytes - 8]]);
        loader.Commit();
        _store.Stored = entries;
        return entries;
    }
}

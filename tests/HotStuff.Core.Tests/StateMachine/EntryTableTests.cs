namespace HotStuff.StateMachine.Tests;

[Trait("Run", "long")]
public sealed class EntryTableTests
{
    [Theory]
    [InlineData(1, 50, 10)]
    [InlineData(2, 5_000, 3_000)]
    [InlineData(3, 70_000, 40)]
    [InlineData(4, 100, 100_000)]
    [Trait("Run", "long")]
    public void A_table_has_the_entries_of_a_sorted_dictionary_after_random_changes(int seed, int keys, int longest)
    {
        var random = new Random(seed);
        var (table, model) = (new EntryTable(), new SortedDictionary<int, byte[]>());
        for (var step = 0; step < Math.Max(3 * keys, 2_000); step++)
        {
            var key = random.Next(keys);
            Assert.Equal(model.GetValueOrDefault(key), ValueOf(table, key));
            // Removals dominate in the last third, so leaves shrink and join.
            if (random.Next(10) < (step > 2 * keys ? 8 : 2))
            {
                model.Remove(key);
                table.Remove(KeyOf(key));
                continue;
            }

            model[key] = new byte[random.Next(longest)];
            random.NextBytes(model[key].AsSpan(0, Math.Min(16, model[key].Length)));
            table.Put(KeyOf(key), model[key]);
        }

        using var cursor = table.OpenCursor();
        cursor.Seek([]);
        foreach (var (key, value) in model)
        {
            Assert.True(cursor.Key.SequenceEqual(KeyOf(key)) && cursor.Value.SequenceEqual(value), $"key {key}");
            cursor.Next();
        }

        Assert.False(cursor.IsValid);
        Assert.Equal(model.Count, table.Count);
    }

    [Fact]
    public void Memory_returns_when_most_values_grow_and_a_few_stay()
    {
        var (table, value) = (new EntryTable(), new byte[2_000]);
        for (var round = 1; round <= 20; round++)
        {
            for (var key = 0; key < 5_000; key++)
            {
                // One key of twenty stops growing in each round, and would keep the slabs of that round.
                if (key % 20 >= round - 1)
                    table.Put(KeyOf(key), value.AsSpan(0, 100 * round));
            }
        }

        // The values have 5 MB, and all their versions 38 MB.
        Assert.InRange(table.Bytes, 5_000_000, 12_000_000);
        Assert.All(Enumerable.Range(0, 5_000), key => Assert.Equal(100 * ((key % 20) + 1), ValueOf(table, key)!.Length));
    }

    [Fact]
    public void An_entry_needs_no_heap_object_and_has_little_overhead()
    {
        const int Entries = 200_000;
        var (table, key, value) = (new EntryTable(), new byte[16], new byte[100]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < Entries; i++)
        {
            BitConverter.TryWriteBytes(key, i);
            table.Put(key, value);
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Entries, 116, 116 + 70);
    }

    [Fact]
    public void Two_queues_of_different_lengths_waste_no_memory_and_leave_no_garbage()
    {
        var (table, value, allocated) = (new EntryTable([0, (byte)'g'], [0, (byte)'j']), new byte[2_000], 0L);
        for (var i = 0; i < 40_000; i++)
        {
            if (i == 20_000)
                allocated = GC.GetAllocatedBytesForCurrentThread();
            table.Put([0, (byte)'j', .. KeyOf(i)], value);
            table.Put([0, (byte)'g', .. KeyOf(i)], value);
            table.Remove([0, (byte)'j', .. KeyOf(i - 5_000)]);
            table.Remove([0, (byte)'g', .. KeyOf(i - 15_000)]);
        }

        // The values have 40 MB, and the second half of the loop writes 80 MB.
        Assert.InRange(table.Bytes, 40_000_000, 45_000_000);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 20_000_000);
    }

    private static byte[]? ValueOf(EntryTable table, int key) => table.TryFind(KeyOf(key), out var entry) ? entry.Value.ToArray() : null;

    private static byte[] KeyOf(int key) => [(byte)(key >> 16), (byte)(key >> 8), (byte)key];
}

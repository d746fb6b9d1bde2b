using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

/// <summary>Counts what commands on a state on disk make its database read and write.</summary>
[Trait("Run", "long")]
public sealed class DiskCostTests
{
    [Theory]
    [InlineData("kv", 1)]
    [InlineData("typed", 0)]
    [InlineData("events", 0)]
    public void The_quota_adds_a_read_only_to_a_blind_put(string kind, int extraReads)
    {
        const int Commands = 50;

        // Some keys displace each other in the cache.
        Assert.InRange(ReadsWith(quota: 1 << 20) - ReadsWith(quota: null) - (extraReads * Commands), 0, Commands / 5);

        int ReadsWith(long? quota)
        {
            var (chain, reads) = (new QuotaChain(quota), 0);
            var subject = new QuotaSubject(kind, () => chain.Now);
            using var replica = new StateReplica(new MemoryDisk(), chain.Limits) { NewState = chain.NewState };
            replica.Start(isOnDisk: true, subject.NewMachine());
            replica.Disk.Reads = name => reads += name == "live" ? 1 : 0;
            for (var item = 0; item < Commands; item++)
                Assert.True(subject.IsSuccess(QuotaRuleTests.ResultOf(replica.Commit(chain.Next(0, subject.Write(item, 128))))));
            return reads;
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public void Inserts_under_a_quota_soon_read_next_to_nothing_while_all_old_and_new_keys_are_still_found()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged with { StorageQuota = 1 << 30 });
        Fill(replica, keys: 3_000, bytes: 1_000);
        replica.Start(isOnDisk: true);
        List<int> reads = [];

        for (var first = 3_000; first < 6_000; first += 500)
        {
            var count = 0;
            replica.Disk.Reads = _ => count++;
            replica.Commit(Enumerable.Range(first, 500).Select(key => KeyValueCommand.Put(BitConverter.GetBytes(key), [])));
            reads.Add(count);
            var entries = replica.State.Stored!.Store.Entries;
            if (first is 3_000 or 5_500)
                Assert.All(Enumerable.Range(0, first + 500), key => Assert.True(entries.TryGet(BitConverter.GetBytes(key), out _)));
        }

        // A Bloom filter lets a few absent keys pass.
        Assert.InRange(reads[^1], 0, 10);
    }

    [Fact]
    public void Prefetching_pauses_while_commands_find_nothing()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        Fill(replica, keys: 1, bytes: 1);

        Assert.Equal(0, PrefetchedAfter(Gets(1, 300)));
        Assert.Equal(10, PrefetchedAfter(Gets(0, 1)));

        int PrefetchedAfter(IEnumerable<byte[]> commands)
        {
            var (block, reads) = (replica.Commit(commands), 0);
            replica.Disk.Reads = _ => reads++;
            replica.Stored.ReadAhead(StateReplica.Child(block, Gets(0, 10)));
            return reads;
        }
    }

    [Theory]
    [InlineData(0, 1, 4, 0)]
    [InlineData(0, 1, 5, 1)]
    [InlineData(5_000, 1, 10, 0)]
    [InlineData(0, 500, 5, 0)]
    [InlineData(0, 500, 6, 1)]
    public void Only_found_values_cause_a_write_batch_and_less_often_with_a_large_client_table(int first, int bytes, int seconds, int batches)
    {
        var (time, written) = (new ManualTime(), 0);
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged) { Time = time, BatchCommands = 1_000_000 };
        Fill(replica, keys: 5_000, bytes);
        replica.Disk.Changes = () => written++;
        time.Advance(TimeSpan.FromSeconds(seconds));

        foreach (var gets in Gets(first, 5_000).Chunk(1_000))
            replica.Commit(gets);

        Assert.Equal(batches, written);
    }

    [Fact]
    public void After_a_crash_less_than_a_minute_of_slow_commands_is_executed_again()
    {
        var time = new ManualTime();
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged) { Time = time, BatchCommands = 1_000_000 };
        replica.Start(isOnDisk: true);
        for (var i = 0; i < 15; i++)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            replica.Commit(KeyValueCommand.Increment("n"u8, 1));
        }

        replica.Start(isOnDisk: true);

        Assert.Equal(3, replica.Replayed);
    }

    [Fact]
    public void Reads_cause_no_write_batch_until_the_compactions_have_caught_up()
    {
        var (time, written) = (new ManualTime(), 0);
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged) { Time = time, BatchCommands = 1_000_000 };
        Fill(replica, keys: 5_000, bytes: 1);
        replica.Disk.Changes = () => written++;
        replica.Disk.Backlog = 0.1;
        time.Advance(TimeSpan.FromSeconds(10));

        foreach (var gets in Gets(0, 5_000).Chunk(1_000))
            replica.Commit(gets);
        Assert.Equal(0, written);

        replica.Disk.Backlog = 0;
        replica.Commit();
        Assert.Equal(1, written);
    }

    [Fact]
    public void An_overlay_reuses_the_memory_of_a_written_one()
    {
        using var database = new MemoryDisk().Open("live");
        var (entries, value) = (new OverlayEntries(database, _ => { }), new byte[50_000]);
        var allocated = new long[3];
        for (byte round = 0; round < allocated.Length; round++)
        {
            Array.Fill(value, round);
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (byte key = 0; key < 200; key++)
                entries.Put([round, key], value);
            allocated[round] = GC.GetAllocatedBytesForCurrentThread() - before;
            using var batch = database.Begin([]);
            entries.Freeze().WriteTo(batch);
            entries.DropWritten();
        }

        Assert.InRange(allocated[^1], 0, allocated[0] / 4);
        Assert.Equal(600, entries.Count);
        using var entry = entries.OpenCursor();
        for (entry.Seek([]); entry.IsValid; entry.Next())
            Assert.False(entry.Value.ContainsAnyExcept(entry.Key[0]));
    }

    private static IEnumerable<byte[]> Gets(int first, int count) =>
        Enumerable.Range(first, count).Select(key => KeyValueCommand.Get(BitConverter.GetBytes(key)));

    /// <summary>Stores values in the database, and as results in the client table.</summary>
    private static void Fill(StateReplica replica, int keys, int bytes)
    {
        replica.Start(isOnDisk: true);
        foreach (var some in Enumerable.Range(0, keys).Chunk(400))
            replica.Commit(some.Select(key => KeyValueCommand.Put(BitConverter.GetBytes(key), new byte[bytes])).Concat(Gets(some[0], some.Length)));
        replica.Checkpoint();
    }
}

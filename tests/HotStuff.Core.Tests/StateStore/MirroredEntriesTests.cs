using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class MirroredEntriesTests : IDisposable
{
    private readonly IEntryDatabase _database = new MemoryDisk().Open("live");
    private readonly MirroredEntries _entries;

    public MirroredEntriesTests() => _entries = new MirroredEntries(_database, new MemoryEntries(new EntryTable()));

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(5, 20_000)]
    [InlineData(300, 2_000)]
    [InlineData(3_000, 4)]
    public void A_write_batch_has_the_state_of_its_freeze_although_commands_continue(int keys, int valueBytes)
    {
        var random = new Random(keys);
        var frozen = new Queue<(IFrozenChanges Changes, List<string> State)>();
        for (var round = 0; round < 40; round++)
        {
            // The state grows and shrinks, so the leaves of its index split and merge.
            var deletes = round / 5 % 2 == 0 ? 0.2 : 0.9;
            for (var i = random.Next(keys); i > 0; i--)
                Change(random, keys, valueBytes, deletes);
            frozen.Enqueue((_entries.Freeze(), Contents(_entries)));
            while (frozen.Count > random.Next(3))
            {
                var (changes, state) = frozen.Dequeue();
                Write(changes, afterKey: () => Change(random, keys, valueBytes, deletes));
                Assert.Equal(state, Contents(_database));
                _entries.DropWritten();
            }
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Another_thread_can_write_while_commands_change_the_entries()
    {
        var random = new Random(1);
        for (var round = 0; round < 10; round++)
        {
            var (changes, state) = (_entries.Freeze(), Contents(_entries));
            var written = Task.Run(() => Write(changes));
            for (var i = 0; i < 50_000; i++)
                Change(random, keys: 10_000, valueBytes: 50, deletes: 0.4);
            await written;
            Assert.Equal(state, Contents(_database));
            _entries.DropWritten();
        }
    }

    [Fact]
    public void Unchanged_and_short_lived_entries_are_not_written()
    {
        _entries.Put("unchanged"u8, []);
        Assert.Equal(1, Write(_entries.Freeze()));

        _entries.Put("short-lived"u8, []);
        _entries.Delete("short-lived"u8);
        _entries.Delete("absent"u8);
        _entries.Put("new"u8, []);

        Assert.Equal(1, Write(_entries.Freeze()));
    }

    [Fact]
    public void A_checkpoint_includes_a_write_batch_with_too_many_keys_to_list()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged) { BatchCommands = long.MaxValue };
        replica.Start(isOnDisk: false);
        replica.Checkpoint();
        foreach (var keys in Enumerable.Range(0, 12_000).Chunk(1_000))
            replica.Commit(keys.Select(key => KeyValueCommand.Put(BitConverter.GetBytes(key), [])));

        var pages = replica.Stored.Checkpoints.PagesOf(replica.Checkpoint());

        Assert.Equal(12_000 * (1 + sizeof(int) + 1), pages.Sum(page => page.Length));
    }

    [Fact]
    public void A_state_that_is_mostly_deleted_is_written_again_instead_of_its_tombstones()
    {
        for (var key = 0; key < 3_000; key++)
            _entries.Put(BitConverter.GetBytes(key), []);
        Write(_entries.Freeze());
        for (var key = 10; key < 3_000; key++)
            _entries.Delete(BitConverter.GetBytes(key));

        Assert.Equal(10, Write(_entries.Freeze()));
        Assert.Equal(Contents(_entries), Contents(_database));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_state_that_is_written_again_and_again_has_the_checkpoints_of_a_state_on_disk_and_survives_a_restart()
    {
        using var directory = new TemporaryDirectory();
        using var memory = new StateReplica(new RocksDisk(directory.Path, 1 << 20), StateReplica.Paged) { BatchCommands = long.MaxValue };
        using var disk = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        memory.Start(isOnDisk: false);
        disk.Start(isOnDisk: true);
        disk.Commit(memory.Commit(KeyValueCommand.Put("lasting"u8, "value"u8)));

        // The last round only deletes.
        for (var round = 1; round <= 7; round++)
        {
            if (round < 7)
                disk.Commit(memory.Commit(KeysOf(round).Select(key => KeyValueCommand.Put(key, new byte[20]))));
            disk.Commit(memory.Commit(KeysOf(round - 1).Select(key => KeyValueCommand.Delete(key))));
            Assert.Equal(disk.Checkpoint().Digest, memory.Checkpoint().Digest);
        }

        memory.Start(isOnDisk: true);
        Assert.Equal(0, memory.Replayed);
        Assert.Equal(disk.State.Digest(), memory.State.Digest());

        static IEnumerable<byte[]> KeysOf(int round) => Enumerable.Range(round * 2_000, 2_000).Select(BitConverter.GetBytes);
    }

    private static List<string> Contents(IEntrySource entries)
    {
        var contents = new List<string>();
        using var entry = entries.OpenCursor();
        for (entry.Seek([]); entry.IsValid; entry.Next())
            contents.Add($"{Convert.ToHexString(entry.Key)}={Convert.ToHexString(entry.Value)}");
        return contents;
    }

    private void Change(Random random, int keys, int valueBytes, double deletes)
    {
        var key = BitConverter.GetBytes(random.Next(keys));
        var value = new byte[random.Next(3) * valueBytes / 2];
        Array.Fill(value, (byte)random.Next(256));
        if (random.NextDouble() < deletes)
            _entries.Delete(key);
        else
            _entries.Put(key, value);
    }

    private int Write(IFrozenChanges changes, Action? afterKey = null)
    {
        using var batch = new OrderedBatch(_database.Begin([]), afterKey);
        changes.WriteTo(batch);
        return batch.Keys;
    }

    /// <summary>Requires ascending keys, as RocksDB does.</summary>
    private sealed class OrderedBatch(IEntryBatch batch, Action? afterKey) : IEntryBatch
    {
        private byte[] _last = [];

        public int Keys { get; private set; }

        public void Clear() => batch.Clear();

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            batch.Put(key, value);
            Note(key);
        }

        public void Delete(ReadOnlySpan<byte> key)
        {
            batch.Delete(key);
            Note(key);
        }

        public void Commit() => batch.Commit();

        public void Dispose() => batch.Dispose();

        private void Note(ReadOnlySpan<byte> key)
        {
            Assert.True(key.SequenceCompareTo(_last) > 0);
            _last = key.ToArray();
            Keys++;
            afterKey?.Invoke();
        }
    }
}

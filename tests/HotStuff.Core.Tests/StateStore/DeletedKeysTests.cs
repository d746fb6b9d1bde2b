using System.Buffers;
using System.Buffers.Binary;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

/// <summary>The cost of a scan on disk must not grow with the number of deleted keys, wherever their tombstones are.</summary>
[Trait("Run", "long")]
public sealed class DeletedKeysTests : IDisposable
{
    private const int Rows = 20_000;
    private const int Deleted = 15_000;

    // The command's changes, an overlay and the database may each pass a short run of deleted keys.
    private const int FewSteps = 4 * SkippingCursor.MinSteps;

    private readonly TemporaryDirectory _directory = new();
    private readonly KeyValueStore _machine = new();
    private readonly IEntryDatabase _database;
    private readonly OverlayEntries _entries;
    private readonly CommandStore _state;
    private long _moves;

    public DeletedKeysTests()
    {
        _database = new WatchedDisk(new RocksDisk(_directory.Path, cacheBytes: 8 << 20)) { Reads = _ => _moves++ }.Open("live");
        _entries = new OverlayEntries(_database, _ => { });
        var store = ((IStoredMachine)_machine).Store;
        store.Stored = _entries;
        _state = new CommandStore(store);
    }

    public void Dispose()
    {
        _state.End();
        _database.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData("overlay")]
    [InlineData("frozen overlay")]
    [InlineData("database")]
    [Trait("Run", "long")]
    public void The_first_key_of_a_queue_is_found_in_few_steps(string tombstones)
    {
        FillAndDelete(tombstones);
        Assert.InRange(StepsOf(() => Run(() => First())), Deleted, Deleted + FewSteps);

        for (var head = Deleted; head < Deleted + 300; head++)
        {
            Assert.InRange(StepsOf(() => Run(() => Assert.Equal(head, Take()))), 1, FewSteps);
            Assert.InRange(StepsOf(() => ScanFirst(Key(0), Key(Rows))), 1, FewSteps);
        }
    }

    [Theory]
    [InlineData("overlay")]
    [InlineData("frozen overlay")]
    [InlineData("database")]
    public void The_last_key_of_a_stack_is_found_in_few_steps(string tombstones)
    {
        FillAndDelete(tombstones, first: Rows - Deleted);
        Assert.InRange(StepsOf(() => Run(() => Pop())), Deleted, Deleted + FewSteps);

        for (var top = Rows - Deleted - 2; top > Rows - Deleted - 300; top--)
        {
            Assert.InRange(StepsOf(() => Run(() => Assert.Equal(top, Pop()))), 1, FewSteps);
            if (top % 50 == 0 && tombstones == "database")
                WriteBatch();
        }
    }

    [Fact]
    public void A_write_batch_does_not_make_a_queue_pass_its_old_tombstones_again()
    {
        const int PerBatch = 100;
        FillAndDelete("database");
        Run(() => First());

        for (var batch = 0; batch < 3; batch++)
        {
            // An urgent row in the middle of the deleted keys is taken in the next batch.
            Run(() => _state.Put(Key(1_000 + batch), []));
            Assert.InRange(StepsOf(() => Run(() => Assert.Equal(1_000 + batch, First()))), 1, PerBatch + FewSteps);
            WriteBatch();
            for (var i = 0; i < PerBatch; i++)
                Assert.InRange(StepsOf(() => Run(() => Take())), 1, PerBatch + FewSteps);
        }
    }

    [Theory]
    [InlineData("overlay")]
    [InlineData("database")]
    public void A_range_that_ends_before_deleted_keys_does_not_pass_them(string tombstones)
    {
        FillAndDelete(tombstones);

        Assert.InRange(StepsOf(() => Run(() => Assert.Empty(_state.Scan(Key(0), Key(10))))), 1, FewSteps);
        Assert.InRange(StepsOf(() => ScanFirst(Key(20), Key(30))), 1, FewSteps);
        Assert.InRange(StepsOf(() => Run(() => Assert.Empty(_state.ScanDown(Key(9_000), Key(9_010))))), 1, FewSteps);
    }

    [Fact]
    public void A_command_that_takes_many_rows_needs_few_steps_for_each()
    {
        FillAndDelete("database");
        Run(() => First());

        Run(() =>
        {
            for (var head = Deleted; head < Deleted + 1_000; head++)
                Assert.InRange(StepsOf(() => Assert.Equal(head, Take())), 1, FewSteps);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_loop_that_writes_and_scans_moves_once_in_the_database_for_each_of_its_rows(bool isDescending)
    {
        const int Count = 2_000;
        FillAndDelete("database");
        Run(() => UpdateAll(first: Deleted));

        // Some rows displace each other in the cache.
        Assert.InRange(StepsOf(() => Run(() => UpdateAll(first: Deleted + Count))), Count, Count + (Count / 3));

        void UpdateAll(int first)
        {
            var (from, limit, visited) = (Key(first), Key(first + Count), 0);
            foreach (var (key, row) in isDescending ? _state.ScanDown(from, limit) : _state.Scan(from, limit))
            {
                Assert.Equal(row, _state.Find(key));
                _state.Put(key, "changed"u8);
                if (++visited % 100 == 0)
                    Assert.Equal(2, _state.Scan(Key(Rows - 2), Key(Rows)).Count());
            }

            Assert.Equal(Count, visited);
            _state.AppendChanges(checksum: 0);
        }
    }

    [Fact]
    public void Interleaved_scans_follow_the_writes_between_their_steps()
    {
        var (random, expected) = (new Random(1), new SortedSet<int>(Enumerable.Range(0, 300)));
        Run(() => expected.ToList().ForEach(number => _state.Put(Key(number), [])));
        WriteBatch();

        Run(() =>
        {
            var scans = new (IEnumerator<KeyValuePair<byte[], byte[]>>? Entries, int Last)[6];
            for (var step = 0; step < 3_000; step++)
            {
                var number = random.Next(step % 2 == 0 ? 2 : scans.Length);
                var sign = number % 2 == 0 ? 1 : -1;
                ref var scan = ref scans[number];
                if (scan.Entries is null)
                    scan = sign > 0 ? (_state.Scan([], []).GetEnumerator(), -1) : (_state.ScanDown([], [0xff]).GetEnumerator(), 400);
                var last = scan.Last;
                var next = expected.Where(one => sign * one > sign * last).Select(one => (int?)one).MinBy(one => sign * one);
                Assert.Equal(next, scan.Entries!.MoveNext() ? NumberOf(scan.Entries.Current.Key) : null);
                scan = next is null ? default : (scan.Entries, next.Value);
                var near = Math.Clamp(scan.Last + random.Next(-3, 4), 0, 299);
                if (random.Next(3) == 0 && expected.Remove(near))
                    _state.Delete(Key(near));
                else if (random.Next(2) == 0 && expected.Add(near))
                    _state.Put(Key(near), []);
            }
        });
    }

    [Fact]
    public void Cached_reads_stay_right_when_the_cache_wraps_around_and_after_a_write_batch()
    {
        var (random, versions) = (new Random(1), new byte[1_500]);
        for (var step = 0; step < 12_000; step++)
        {
            if (step % 6_000 == 0)
            {
                for (var changed = 0; changed < versions.Length; changed++)
                    _entries.Put(Key(2 * changed), ValueOf(changed, ++versions[changed]));
                WriteBatch();
            }

            var number = random.Next(2 * versions.Length);
            Assert.Equal(number % 2 == 0, _entries.TryGet(Key(number), out var value));
            Assert.True(value.SequenceEqual(number % 2 == 0 ? ValueOf(number / 2, versions[number / 2]) : []));
        }

        static byte[] ValueOf(int number, byte version) => [version, .. new byte[number * 12], .. Key(number)];
    }

    [Fact]
    public void Only_the_most_recently_used_ranges_are_remembered()
    {
        var ranges = new EmptyRanges();
        for (var i = 0; i < 2 * EmptyRanges.MaxRanges; i++)
        {
            ranges.Add(Key(10 * i), Key((10 * i) + 5));
            ranges.MarkUsed(ranges.FindFrom(Key(0))!);
        }

        Assert.Equal(EmptyRanges.MaxRanges, ranges.Count);
        var inserted = new EntryTable();
        inserted.Put(Key(2), []);
        ranges.Exclude(inserted);
        Assert.Equal(EmptyRanges.MaxRanges, ranges.Count);
        Assert.Equal(Key(2), ranges.FindFrom(Key(0))!.End);
    }

    [Fact]
    [Trait("Run", "long")]
    public void Scans_return_exactly_the_keys_that_exist_whatever_was_deleted_and_inserted_before() => AssertScansMatch(seed: 4, commands: 100);

    [Theory]
    [Trait("Run", "long")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Scans_return_exactly_the_keys_that_exist_after_longer_histories(int seed) => AssertScansMatch(seed, commands: 600);

    [Fact]
    public void A_database_in_memory_scans_down_between_its_bounds()
    {
        using var database = new MemoryDisk().Open("live");
        var overlay = new Overlay();
        for (var number = 0; number < 6; number++)
            overlay.Changes.Put(Key(number), []);
        Write(overlay, database);
        using var cursor = database.OpenCursor();

        Assert.Equal([3, 2], Down(Key(4), Key(2)));
        Assert.Equal([5, 4, 3, 2, 1, 0], Down([0xff], []));

        List<int> Down(byte[] key, byte[] lowest)
        {
            var numbers = new List<int>();
            for (cursor.SeekDown(key, lowest); cursor.IsValid; cursor.Next())
                numbers.Add(NumberOf(cursor.Key.ToArray()));
            return numbers;
        }
    }

    // The key of an odd number is the lowest key above that of the number before it, so range bounds fall exactly on keys.
    private static byte[] Key(int number)
    {
        var key = new byte[sizeof(int) + (number % 2)];
        BinaryPrimitives.WriteInt32BigEndian(key, number / 2);
        return key;
    }

    private static void Write(IFrozenChanges changes, IEntryDatabase database)
    {
        using var batch = database.Begin(["progress"u8.ToArray()]);
        changes.WriteTo(batch);
    }

    private static int NumberOf(byte[] key) => (2 * BinaryPrimitives.ReadInt32BigEndian(key)) + key.Length - sizeof(int);

    private void AssertScansMatch(int seed, int commands)
    {
        const int Keys = 2_000;
        var random = new Random(seed);
        var expected = new SortedSet<int>();
        var unwritten = new Queue<IFrozenChanges>();
        for (var command = 0; command < commands; command++)
        {
            Run(() =>
            {
                for (var step = random.Next(1, 6); step > 0; step--)
                {
                    Change(random.Next(Keys), count: random.Next(3) == 0 ? random.Next(400) : 1, deletes: random.Next(2) == 0);
                    Compare(random.Next(Keys), random.Next(Keys), count: random.Next(2) == 0 ? 2 : Keys);
                }
            });
            if (random.Next(15) == 0)
                unwritten.Enqueue(_entries.Freeze());
            if (random.Next(12) == 0 && unwritten.TryDequeue(out var overlay))
                Write(overlay, _database);
            if (random.Next(3) == 0)
                _entries.DropWritten();
            if (random.Next(2) == 0)
                Run(() => Assert.Equal(expected, _state.Scan([], []).Select(entry => NumberOf(entry.Key))));
            else
                Run(() => Assert.Equal(expected.Reverse(), _state.ScanDown([], [0xff]).Select(entry => NumberOf(entry.Key))));
        }

        void Change(int first, int count, bool deletes)
        {
            foreach (var number in Enumerable.Range(first, count))
            {
                if (deletes)
                {
                    _state.Delete(Key(number));
                    expected.Remove(number);
                }
                else
                {
                    _state.Put(Key(number), new byte[random.Next(3)]);
                    expected.Add(number);
                }
            }
        }

        void Compare(int first, int limit, int count)
        {
            var isDescending = random.Next(2) == 0;
            var numbers = expected.Where(number => number >= first && number < limit);
            var entries = isDescending ? _state.ScanDown(Key(first), Key(limit)) : _state.Scan(Key(first), Key(limit));
            Assert.Equal((isDescending ? numbers.Reverse() : numbers).Take(count), entries.Take(count).Select(entry => NumberOf(entry.Key)));
        }
    }

    private void FillAndDelete(string tombstones, int first = 0)
    {
        for (var number = 0; number < Rows; number++)
            _entries.Put(Key(number), "row"u8);
        WriteBatch();
        for (var number = first; number < first + Deleted; number++)
            _entries.Delete(Key(number));
        if (tombstones == "frozen overlay")
            _entries.Freeze();
        if (tombstones == "database")
            WriteBatch();
    }

    private void WriteBatch()
    {
        Write(_entries.Freeze(), _database);
        _entries.DropWritten();
    }

    private void Run(Action command)
    {
        _state.Begin(isCommand: true);
        command();
        _state.Commit();
        _state.End();
    }

    private int First() => NumberOf(_state.Scan(Key(0), Key(Rows)).First().Key);

    private int Take()
    {
        var first = First();
        _state.Delete(Key(first));
        return first;
    }

    private int Pop()
    {
        var last = _state.ScanDown(Key(0), Key(Rows)).First().Key;
        _state.Delete(last);
        return NumberOf(last);
    }

    private void ScanFirst(byte[] start, byte[] end) => _machine.Query(KeyValueCommand.Scan(start, end, 1), new ArrayBufferWriter<byte>());

    /// <summary>Counts the moves of the database's cursor, and the tombstones that RocksDB passes within them.</summary>
    private long StepsOf(Action action)
    {
        var before = _moves + TombstoneCounter.OfThread;
        action();
        return _moves + TombstoneCounter.OfThread - before;
    }
}

using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

public sealed class KeyFilterTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly WatchedDisk _disk;
    private readonly IEntryDatabase _database;
    private readonly Random _random = new(1);
    private int _reads;

    public KeyFilterTests()
    {
        _disk = new WatchedDisk(new RocksDisk(_directory.Path, cacheBytes: 8 << 20)) { Reads = _ => _reads++ };
        _database = _disk.Open("live");
    }

    public void Dispose()
    {
        _database.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void The_range_of_a_prefix_has_exactly_the_keys_that_begin_with_it()
    {
        for (var i = 0; i < 5_000; i++)
        {
            var (key, other) = (ShortKey(), ShortKey());
            var bits = _random.Next((8 * key.Length) + 1);

            Assert.Equal(BitsOf(other).StartsWith(BitsOf(key)[..bits], StringComparison.Ordinal), PrefixRange.Of(key, bits).Locate(other) == 0);
        }

        byte[] ShortKey() => _random.GetItems<byte>([0, 1, 127, 128, 254, 255], _random.Next(4));

        static string BitsOf(byte[] key) => string.Concat(key.Select(one => Convert.ToString(one, 2).PadLeft(8, '0')));
    }

    [Fact]
    [Trait("Run", "long")]
    public void While_keys_come_and_expire_all_of_them_are_found_and_absent_ones_are_rarely_read()
    {
        var (entries, live) = (new OverlayEntries(_database, _ => { }), new Queue<byte[]>());
        entries.UseFilter(_disk);
        for (var round = 0; round < 12; round++)
        {
            Insert(1_000);
            var frozen = entries.Freeze();
            Insert(1_000);
            using var batch = _database.Begin([]);
            frozen.WriteTo(batch);
            entries.DropWritten();
            Assert.DoesNotContain(live, key => !entries.TryGet(key, out _));
        }

        Assert.InRange(ReadsOfAbsentKeys(table: 1, key => entries.TryGet(key, out _)), 0, 150);

        void Insert(int count)
        {
            foreach (var key in Keys(table: 1, count))
            {
                Assert.False(entries.TryGet(key, out _));
                entries.Put(key, new byte[400]);
                live.Enqueue(key);
                if (live.Count > 4_000)
                    entries.Delete(live.Dequeue());
            }
        }
    }

    [Fact]
    public void At_their_memory_limit_the_filters_move_to_the_range_that_is_in_use()
    {
        using (var loader = new EntryLoader(_database))
        {
            for (var key = 0; key < 512; key++)
                loader.Add([(byte)(key >> 8), (byte)key], new byte[2_500]);
            loader.Commit();
        }

        var (highest, buffer) = (0L, Array.Empty<byte>());
        var filter = new KeyFilter(_database, Array.Empty<EntryTable>(), bytes =>
        {
            highest = Math.Max(highest, bytes);
            return bytes == 0;
        });

        foreach (var table in (byte[])[0, 1, 0])
            Assert.InRange(ReadsOfAbsentKeys(table, key => filter.Read(key, ref buffer)), 0, 20);
        Assert.InRange(highest, 1, 2_000);
    }

    private IEnumerable<byte[]> Keys(byte table, int count) =>
        Enumerable.Range(0, count).Select(_ => (byte[])[table, .. BitConverter.GetBytes(_random.NextInt64())]);

    /// <summary>Counts the reads for 1,000 lookups, after enough others to build the filters.</summary>
    private int ReadsOfAbsentKeys(byte table, Action<byte[]> lookUp)
    {
        Keys(table, 20_000).ToList().ForEach(lookUp);
        _reads = 0;
        Keys(table, 1_000).ToList().ForEach(lookUp);
        return _reads;
    }
}

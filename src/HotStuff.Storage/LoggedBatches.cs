using System.Buffers.Binary;
using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>Latest gapless entries of a <see cref="VoteLog"/>, oldest first.</summary>
internal sealed class LoggedBatches
{
    private readonly List<Entry> _entries;

    public LoggedBatches(IEnumerable<Entry> found)
    {
        _entries = [.. found.OrderBy(entry => entry.First).ThenBy(entry => entry.Last)];
        var start = _entries.Count - 1;
        while (start > 0 && _entries[start - 1].Last + 1 == _entries[start].First)
            start--;
        _entries.RemoveRange(0, Math.Max(0, start));
    }

    /// <summary>Whether these entries cover a lost tail of RocksDB's log.</summary>
    public bool HaveTheEnd => _entries is [.., { Batches.Length: > 0 }];

    /// <summary>Replays missing writes. Throws if the entries cannot close the gap.</summary>
    public void WriteTo(RocksDb database, string path)
    {
        if (_entries.Count == 0)
            return;
        var found = database.GetLatestSequenceNumber();
        var flushed = HaveTheEnd ? _entries[0].First - 1 : _entries[^1].Last;
        if (found < flushed)
            throw StoreErrors.LostWrites(path, flushed, found);
        if (found >= _entries[^1].Last)
            return;
        foreach (var entry in _entries)
        {
            var next = entry.First;
            for (var rest = entry.Batches.Span; rest.Length > 0;)
            {
                var length = BinaryPrimitives.ReadInt32BigEndian(rest);
                using var batch = new WriteBatch(rest.Slice(sizeof(int), length).ToArray());
                rest = rest[(sizeof(int) + length)..];
                if (next > database.GetLatestSequenceNumber())
                    database.Write(batch);
                next += (ulong)batch.Count();
            }
        }

        Native.Instance.rocksdb_flush_wal(database.Handle, 1);
    }

    /// <summary>Length-prefixed batches with their sequence range. Empty if RocksDB took over flushing.</summary>
    internal readonly record struct Entry(ulong First, ulong Last, ReadOnlyMemory<byte> Batches);
}

using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// The keys changed by the latest write batches, in memory. Without them a checkpoint must read all entries. Thread-safe.
/// </summary>
internal sealed class ChangedKeys
{
    /// <summary>Only incremental snapshots call <see cref="Forget"/>. Without this limit, millions of short batches would add up.</summary>
    public const int MaxBatches = 16_384;

    private const long MaxBytes = 64 * 1024 * 1024;
    private const int FewKeys = 10_000;

    private readonly Lock _gate = new();
    private readonly List<Run> _runs = [];
    private Height _since;
    private long _bytes;

    /// <summary>False for a large write batch with more keys than there are pages, after which a checkpoint reads all entries.</summary>
    public static bool AreWorthListing(int keys, IEntryDatabase database) =>
        keys <= FewKeys || keys <= database.Bytes / (Page.MaxBytes / 2);

    /// <summary>Forgets the changes up to a height.</summary>
    public void Forget(Height upTo)
    {
        lock (_gate)
        {
            _runs.RemoveAll(run => run.Height <= upTo);
            _bytes = _runs.Sum(run => (long)run.Keys.Length);
            _since = upTo > _since ? upTo : _since;
        }
    }

    /// <summary>Restarts tracking from the state at a height.</summary>
    public void Reset(Height height)
    {
        lock (_gate)
        {
            _runs.Clear();
            _bytes = 0;
            _since = height;
        }
    }

    /// <summary>Wraps the write batch that ends at a height, to record its keys when it is committed.</summary>
    public IEntryBatch Record(Height height, IEntryBatch batch) => new RecordedBatch(this, height, batch);

    /// <summary>The keys that may differ between two heights, in order; null if they are unknown or more than the given limit.</summary>
    public IEnumerable<byte[]>? Between(Height earlier, Height later, long max)
    {
        lock (_gate)
        {
            var runs = _runs.FindAll(run => run.Height > earlier && run.Height <= later);
            return earlier >= _since && runs.Sum(run => (long)run.Count) <= max ? Merge(runs) : null;
        }
    }

    private static IEnumerable<byte[]> Merge(List<Run> runs)
    {
        var next = new PriorityQueue<ReadOnlyMemory<byte>, byte[]>(Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b)));
        foreach (var run in runs)
            Enqueue(run.Keys);
        byte[]? last = null;
        while (next.TryDequeue(out var rest, out var key))
        {
            Enqueue(rest);
            if (last is null || !key.AsSpan().SequenceEqual(last))
                yield return last = key;
        }

        void Enqueue(ReadOnlyMemory<byte> keys)
        {
            var rest = keys.Span;
            if (KeyValueFields.TryRead(ref rest, out var first))
                next.Enqueue(keys[^rest.Length..], first.ToArray());
        }
    }

    private void Add(Run run)
    {
        lock (_gate)
        {
            if (run.Count > 0)
                _runs.Add(run);
            _bytes += run.Keys.Length;
            if (_runs.Count > MaxBatches || _bytes > MaxBytes)
                Reset(run.Height);
        }
    }

    private sealed record Run(Height Height, int Count, byte[] Keys);

    private sealed class RecordedBatch(ChangedKeys owner, Height height, IEntryBatch batch) : IEntryBatch
    {
        private readonly ArrayBufferWriter<byte> _keys = new();
        private int _count;

        public void Clear()
        {
            owner.Reset(height);
            batch.Clear();
        }

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            Note(key);
            batch.Put(key, value);
        }

        public void Delete(ReadOnlySpan<byte> key)
        {
            Note(key);
            batch.Delete(key);
        }

        public void Commit()
        {
            batch.Commit();
            owner.Add(new Run(height, _count, _keys.WrittenSpan.ToArray()));
        }

        public void Dispose() => batch.Dispose();

        private void Note(ReadOnlySpan<byte> key)
        {
            // Beyond the limit, the commit discards all keys.
            if (_keys.WrittenCount <= MaxBytes)
                KeyValueFields.Write(_keys, key);
            _count++;
        }
    }
}

using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>Keys that may have changed. Both bounds are inclusive.</summary>
internal sealed record ChangedRange(byte[] First, byte[] Last);

/// <summary>
/// The keys changed by the latest write batches. Without them a checkpoint must read all entries. Thread-safe.
/// </summary>
/// <remarks>
/// Keys that lie so close together that a checkpoint reads most pages between them anyway are kept as one range. So queues and bulk
/// loads take next to no memory.
/// </remarks>
internal sealed class ChangedKeys
{
    /// <summary>Only incremental snapshots call <see cref="Forget"/>. Without this limit, millions of short batches would add up.</summary>
    public const int MaxBatches = 16_384;

    private const int KeysPerRange = 128;

    private readonly Lock _gate = new();
    private readonly List<BatchKeys> _runs = [];
    private Height _since;
    private long _bytes;

    public long MaxBytes { get; init; } = 64 * 1024 * 1024;

    // When the list fills up, wide ranges are better than losing it: it would fill up again during the scan of all entries.
    private int MaxRangeBytes => KeysPerRange * Page.MaxBytes * (Volatile.Read(ref _bytes) > MaxBytes / 2 ? 64 : 1);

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

    /// <summary>Restarts tracking at a database's last block, with the changes since a checkpoint if all of them were saved.</summary>
    public void Resume(IDatabaseNotes notes, Height checkpoint, Block last)
    {
        var saved = BatchKeys.TryLoad(notes, checkpoint, last);
        Reset(saved is null ? last.Height : checkpoint);
        foreach (var batch in saved ?? [])
            Add(batch.Height, batch.Keys);
    }

    /// <summary>Saves the keys of the write batch that was just committed, and deletes the forgotten ones.</summary>
    public void Save(IDatabaseNotes notes, BlockId last)
    {
        Height since;
        BatchKeys? latest;
        lock (_gate)
            (since, latest) = (_since, _runs.LastOrDefault());
        // Only blocks change entries.
        if (latest is not null && latest.After < latest.Height)
            latest.Save(notes, last);
        notes.DeleteBelow(since.Number);
    }

    /// <summary>Wraps the write batch that ends at a height, to record its keys when it is committed.</summary>
    public IEntryBatch Record(Height height, IEntryBatch batch, IEntryDatabase target) => new RecordedBatch(this, height, batch, target);

    /// <summary>What may differ between two heights, in the order of the first keys; null if unknown. Ranges may overlap.</summary>
    public IEnumerable<ChangedRange>? Between(Height earlier, Height later)
    {
        lock (_gate)
            return earlier >= _since ? Merge(_runs.FindAll(run => run.Height > earlier && run.Height <= later)) : null;
    }

    private static IEnumerable<ChangedRange> Merge(List<BatchKeys> runs)
    {
        var next = new PriorityQueue<ReadOnlyMemory<byte>, ChangedRange>(
            Comparer<ChangedRange>.Create((a, b) => a.First.AsSpan().SequenceCompareTo(b.First)));
        foreach (var run in runs)
            Enqueue(run.Keys);
        while (next.TryDequeue(out var rest, out var range))
        {
            Enqueue(rest);
            yield return range;
        }

        void Enqueue(ReadOnlyMemory<byte> keys)
        {
            var rest = keys.Span;
            if (!KeyValueFields.TryRead(ref rest, out var first) || !KeyValueFields.TryRead(ref rest, out var last))
                return;
            var start = first.ToArray();
            next.Enqueue(keys[^rest.Length..], new ChangedRange(start, last.IsEmpty ? start : last.ToArray()));
        }
    }

    private void Add(Height height, ReadOnlyMemory<byte> keys)
    {
        lock (_gate)
        {
            _runs.Add(new BatchKeys(_runs is [.., var previous] ? previous.Height : _since, height, keys));
            _bytes += keys.Length;
            if (_runs.Count > MaxBatches || _bytes > MaxBytes)
                Reset(height);
        }
    }

    private sealed class RecordedBatch(ChangedKeys owner, Height height, IEntryBatch batch, IEntryDatabase target) : IEntryBatch
    {
        private readonly ArrayBufferWriter<byte> _keys = new();

        // The latest keys, which may yet become one range.
        private readonly ArrayBufferWriter<byte> _group = new();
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
            owner.Add(height, (byte[])[.. _keys.WrittenSpan, .. _group.WrittenSpan]);
        }

        public void Dispose() => batch.Dispose();

        private void Note(ReadOnlySpan<byte> key)
        {
            // Beyond the limit, the commit discards all keys.
            if (_keys.WrittenCount > owner.MaxBytes)
                return;
            WriteRange(_group, key, []);
            if (++_count % KeysPerRange != 0)
                return;
            var group = _group.WrittenSpan;
            if (KeyValueFields.TryRead(ref group, out var first) && target.BytesBetween(first, key) <= owner.MaxRangeBytes)
                WriteRange(_keys, first, key);
            else
                _keys.Write(_group.WrittenSpan);
            _group.ResetWrittenCount();
        }

        private static void WriteRange(ArrayBufferWriter<byte> ranges, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
        {
            KeyValueFields.Write(ranges, first);
            KeyValueFields.Write(ranges, last);
        }
    }
}

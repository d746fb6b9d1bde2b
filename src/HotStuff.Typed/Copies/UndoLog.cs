namespace HotStuff.Typed;

/// <summary>
/// The rows that the latest changes have overwritten. With them, replicas at different heights list the same rows, so f+1 agree however
/// often a row changes. It is not replicated, and is kept only while somebody lists rows.
/// </summary>
internal sealed class UndoLog(MachineState state)
{
    /// <summary>The changes count too, so a subscriber has to read them long before the feed drops them.</summary>
    public const long MaxBytes = Journal.MaxBytes / 4;

    private const int RowOverhead = 96;
    private const long KeptMilliseconds = 60_000;

    private static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));

    // One item for each change, up to the state's last.
    private readonly Queue<(List<(byte[] Key, byte[]? Row)> Rows, long Bytes)> _changes = [];
    private long _bytes;
    private long _keptUntil;
    private bool _wasRead;

    /// <summary>Call it for each change, before its writes are committed.</summary>
    public void Add(int changeBytes)
    {
        // A query cannot set the time, because that of an idle chain is old.
        if (_wasRead)
            (_wasRead, _keptUntil) = (false, state.Clock.Time + KeptMilliseconds);
        // Earlier blocks have committed the other rows of a long migration.
        if (state.Clock.Time >= _keptUntil || state.IsMigrating)
        {
            Clear();
            return;
        }

        var (rows, bytes) = (new List<(byte[], byte[]?)>(), (long)changeBytes);
        using var written = state.Tables.OpenChanges();
        for (written?.Seek([1]); written is { IsValid: true } && bytes <= MaxBytes; written.Next())
        {
            var row = state.Store.Entries.TryGet(written.Key, out var before) ? before.ToArray() : null;
            rows.Add((written.Key.ToArray(), row));
            // A listing steps over the new rows, so their size must be bounded too.
            bytes += RowOverhead + written.Key.Length + Math.Max(row?.Length ?? 0, written.IsRemoval ? 0 : written.Value.Length);
        }

        _changes.Enqueue((rows, bytes));
        _bytes += bytes;
        while (_bytes > MaxBytes)
            _bytes -= _changes.Dequeue().Bytes;
    }

    public void Clear()
    {
        _changes.Clear();
        _bytes = 0;
    }

    /// <summary>Whether the rows after this change are known. Asking makes the log keep the next changes.</summary>
    public bool Reaches(long change)
    {
        _wasRead = true;
        return change <= state.Clock.LastChange && change >= state.Clock.LastChange - _changes.Count;
    }

    /// <summary>The entries in a range that were written since a change, as they were then. Null stands for an absent one.</summary>
    public SortedDictionary<byte[], byte[]?> Since(long change, byte[] first, byte[] limit)
    {
        var earlier = new SortedDictionary<byte[], byte[]?>(KeyOrder);
        var number = state.Clock.LastChange - _changes.Count;
        foreach (var (rows, _) in _changes)
        {
            if (++number <= change)
                continue;
            foreach (var (key, row) in rows)
            {
                if (key.AsSpan().SequenceCompareTo(first) >= 0 && key.AsSpan().SequenceCompareTo(limit) < 0)
                    earlier.TryAdd(key, row);
            }
        }

        return earlier;
    }
}

namespace HotStuff.Typed;

/// <summary>
/// The rows that the latest changes have overwritten. With them, replicas at different heights list the same rows, so f+1 agree however
/// often a row changes. It is not replicated, and is kept only while somebody lists rows.
/// </summary>
internal sealed class UndoLog(MachineState state)
{
    /// <summary>The changes count too, so a subscriber has to read them long before the feed drops them.</summary>
    public const long MaxBytes = Journal.MaxBytes / 4;

    private const int RowOverhead = 144;
    private const long KeptMilliseconds = 60_000;

    private static readonly Comparer<Overwritten> KeyOrder = Comparer<Overwritten>.Create((one, other) =>
        one.Key.AsSpan().SequenceCompareTo(other.Key) is not 0 and var order ? order : one.Serial.CompareTo(other.Serial));

    // One item for each change, up to the state's last.
    private readonly Queue<(List<Overwritten> Rows, long Bytes)> _changes = [];

    // The same rows by key, so that a page of a long listing does not scan the whole log.
    private readonly SortedSet<Overwritten> _byKey = new(KeyOrder);
    private long _lastSerial;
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

        var (rows, bytes, serial) = (new List<Overwritten>(), (long)changeBytes, ++_lastSerial);
        using var written = state.Tables.OpenChanges();
        for (written?.Seek([1]); written is { IsValid: true } && bytes <= MaxBytes; written.Next())
        {
            var row = state.Store.Entries.TryGet(written.Key, out var before) ? before.ToArray() : null;
            rows.Add(new Overwritten(written.Key.ToArray(), serial, row));
            // A listing steps over the new rows, so their size must be bounded too.
            bytes += RowOverhead + written.Key.Length + Math.Max(row?.Length ?? 0, written.IsRemoval ? 0 : written.Value.Length);
        }

        _changes.Enqueue((rows, bytes));
        rows.ForEach(row => _byKey.Add(row));
        _bytes += bytes;
        while (_bytes > MaxBytes)
        {
            var oldest = _changes.Dequeue();
            _byKey.ExceptWith(oldest.Rows);
            _bytes -= oldest.Bytes;
        }
    }

    public void Clear()
    {
        _changes.Clear();
        _byKey.Clear();
        _bytes = 0;
    }

    /// <summary>Whether the rows after this change are known. Asking makes the log keep the next changes.</summary>
    public bool Reaches(long change)
    {
        _wasRead = true;
        return change <= state.Clock.LastChange && change >= state.Clock.LastChange - _changes.Count;
    }

    /// <summary>The entries in a range that were written since a change, in order, as they were then. Null means absent.</summary>
    public IEnumerable<(byte[] Key, byte[]? Row)> Since(long change, byte[] first, byte[] limit)
    {
        var (serial, previous) = (_lastSerial - (state.Clock.LastChange - change), (byte[]?)null);
        foreach (var one in _byKey.GetViewBetween(new(first, Serial: 0, Row: null), new(limit, Serial: 0, Row: null)))
        {
            if (one.Serial > serial && (previous is null || !one.Key.AsSpan().SequenceEqual(previous)))
                yield return (previous = one.Key, one.Row);
        }
    }

    /// <summary>A row as it was before a change. Serial numbers count the logged changes from 1.</summary>
    private sealed record Overwritten(byte[] Key, long Serial, byte[]? Row);
}

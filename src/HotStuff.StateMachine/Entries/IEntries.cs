namespace HotStuff.StateMachine;

/// <summary>A cursor over entries in key order. The first call must be a seek. Spans are valid until the cursor moves.</summary>
internal interface IEntryCursor : IDisposable
{
    /// <summary>False after the last entry.</summary>
    bool IsValid { get; }

    ReadOnlySpan<byte> Key { get; }

    ReadOnlySpan<byte> Value { get; }

    /// <summary>Whether the current entry is a tombstone. Only overlays return tombstones.</summary>
    bool IsRemoval => false;

    /// <summary>How many tombstones the last move stepped over inside a database.</summary>
    long Skipped => 0;

    /// <summary>
    /// Moves to the first entry at or above the key. Until the next seek, the cursor ends before <paramref name="limit"/>, and does not
    /// step over the deleted keys beyond it. The caller must not modify the limit.
    /// </summary>
    void Seek(ReadOnlySpan<byte> key, byte[]? limit = null);

    /// <summary>
    /// Moves to the last entry below the key. Until the next seek, the cursor moves down, ends after <paramref name="lowest"/>, and does
    /// not step over the deleted keys beyond it. The caller must not modify that bound.
    /// </summary>
    void SeekDown(ReadOnlySpan<byte> key, byte[] lowest);

    /// <summary>Moves in the direction of the last seek.</summary>
    void Next();
}

internal static class EntryCursors
{
    /// <summary>Counts the entries and closes the cursor.</summary>
    public static long CountAll(this IEntryCursor cursor)
    {
        using (cursor)
        {
            var count = 0L;
            for (cursor.Seek([]); cursor.IsValid; cursor.Next())
                count++;
            return count;
        }
    }
}

/// <summary>Entries that a snapshot reads in order.</summary>
internal interface IEntrySource
{
    /// <summary>Number of entries. On disk, counting them takes a full scan.</summary>
    long Count { get; }

    IEntryCursor OpenCursor();
}

/// <summary>The entries of a state, in memory or on disk. Not thread-safe.</summary>
internal interface IEntries : IEntrySource
{
    /// <summary>The number of entries; null if counting them would take a scan.</summary>
    long? KnownCount => null;

    /// <summary>The value is valid until the next call.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value);

    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    void Delete(ReadOnlySpan<byte> key);

    /// <summary>Opens a cursor for entries that are not read again, and so should not fill a cache.</summary>
    IEntryCursor OpenPass() => OpenCursor();

    /// <summary>Throws the exception of an earlier failed read, which the state machine may have caught.</summary>
    void ThrowIfFailed()
    {
    }
}

/// <summary>
/// Merges an overlay with the underlying entries: the overlay takes precedence, and its tombstones hide keys. Disposes both cursors.
/// </summary>
internal sealed class MergedCursor(IEntryCursor overlay, IEntryCursor below) : IEntryCursor
{
    private IEntryCursor _current = null!;
    private bool _hidesBelow;
    private int _direction;

    public bool IsValid => _current.IsValid;

    public ReadOnlySpan<byte> Key => _current.Key;

    public ReadOnlySpan<byte> Value => _current.Value;

    public bool IsRemoval => _current.IsRemoval;

    public void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
    {
        _direction = 1;
        overlay.Seek(key, limit);
        below.Seek(key, limit);
        Settle();
    }

    public void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
    {
        _direction = -1;
        overlay.SeekDown(key, lowest);
        below.SeekDown(key, lowest);
        Settle();
    }

    public void Next()
    {
        Step();
        Settle();
    }

    public void Dispose()
    {
        overlay.Dispose();
        below.Dispose();
    }

    private void Step()
    {
        _current.Next();
        if (_hidesBelow)
            below.Next();
    }

    private void Settle()
    {
        while (true)
        {
            var order = !overlay.IsValid ? 1 : !below.IsValid ? -1 : _direction * overlay.Key.SequenceCompareTo(below.Key);
            (_current, _hidesBelow) = (order > 0 ? below : overlay, order == 0);
            if (order > 0 || !overlay.IsRemoval)
                return;
            Step();
        }
    }
}

namespace HotStuff.StateMachine;

/// <summary>Entries that a snapshot reads in order.</summary>
internal interface IEntrySource
{
    /// <summary>Number of entries. On disk, counting them takes a full scan.</summary>
    long Count { get; }

    EntryCursor OpenCursor();

    /// <summary>Opens a cursor for entries that are not read again, and so should not fill a cache.</summary>
    EntryCursor OpenPass() => OpenCursor();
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

    /// <summary>Throws the exception of an earlier failed read, which the state machine may have caught.</summary>
    void ThrowIfFailed()
    {
    }
}

/// <summary>
/// Merges an overlay with the underlying entries: the overlay takes precedence, and its tombstones hide keys. Disposes both cursors.
/// </summary>
internal sealed class MergedCursor(EntryCursor overlay, EntryCursor below) : EntryCursor
{
    private EntryCursor _current = null!;
    private bool _hidesBelow;
    private int _direction;

    public override bool IsValid => _current.IsValid;

    public override ReadOnlySpan<byte> Key => _current.Key;

    public override ReadOnlySpan<byte> Value => _current.Value;

    public override bool IsRemoval => _current.IsRemoval;

    public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
    {
        _direction = 1;
        overlay.Seek(key, limit);
        below.Seek(key, limit);
        Settle();
    }

    public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
    {
        _direction = -1;
        overlay.SeekDown(key, lowest);
        below.SeekDown(key, lowest);
        Settle();
    }

    public override void Next()
    {
        Step();
        Settle();
    }

    public override void Dispose()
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

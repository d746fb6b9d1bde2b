namespace HotStuff.StateMachine;

/// <summary>A cursor over entries in key order. The first call must be a seek. Spans are valid until the cursor moves.</summary>
/// <remarks>It is no interface, because each entry passes through half a dozen cursors, and virtual calls are cheaper.</remarks>
internal abstract class EntryCursor : IDisposable
{
    /// <summary>False after the last entry.</summary>
    public abstract bool IsValid { get; }

    public abstract ReadOnlySpan<byte> Key { get; }

    public abstract ReadOnlySpan<byte> Value { get; }

    /// <summary>Whether the current entry is a tombstone. Only overlays return tombstones.</summary>
    public virtual bool IsRemoval => false;

    /// <summary>How many tombstones the last move stepped over inside a database.</summary>
    public virtual long Skipped => 0;

    /// <summary>
    /// Moves to the first entry at or above the key. Until the next seek, the cursor ends before <paramref name="limit"/>, and does not
    /// step over the deleted keys beyond it. The caller must not modify the limit.
    /// </summary>
    public abstract void Seek(ReadOnlySpan<byte> key, byte[]? limit = null);

    /// <summary>
    /// Moves to the last entry below the key. Until the next seek, the cursor moves down, ends after <paramref name="lowest"/>, and does
    /// not step over the deleted keys beyond it. The caller must not modify that bound.
    /// </summary>
    public abstract void SeekDown(ReadOnlySpan<byte> key, byte[] lowest);

    /// <summary>Moves in the direction of the last seek.</summary>
    public abstract void Next();

    public abstract void Dispose();

    /// <summary>Counts the entries and closes the cursor.</summary>
    public long CountAll()
    {
        using (this)
        {
            var count = 0L;
            for (Seek([]); IsValid; Next())
                count++;
            return count;
        }
    }
}

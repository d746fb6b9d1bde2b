namespace HotStuff.StateMachine;

/// <summary>Entries that differ from others by a table, which also takes the writes. The others must not change meanwhile.</summary>
internal sealed class LayeredEntries(EntryTable changes, IEntries below) : IEntries
{
    public long Count => OpenCursor().CountAll();

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        if (!changes.TryFind(key, out var change))
            return below.TryGet(key, out value);
        value = change.Value;
        return !change.IsRemoval;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => changes.Put(key, value);

    public void Delete(ReadOnlySpan<byte> key) => changes.PutRemoval(key);

    public EntryCursor OpenCursor() => changes.OpenCursorOver(below.OpenCursor(), new EmptyRanges());
}

namespace HotStuff.StateMachine;

/// <summary>A copy-on-write view of the entries, read once in order. Only entries that change before being read are copied.</summary>
internal sealed class FrozenEntries(OrderedEntries now, int count, Func<FrozenEntries, bool> end) : IDisposable
{
    // Marks a key that was absent.
    private static readonly byte[] None = new byte[1];

    private readonly OrderedEntries _before = new();
    private byte[] _last = [];

    public int Count => count;

    /// <summary>Continues until <paramref name="take"/> returns false. Returns false when no entries remain.</summary>
    public bool Read(Func<Entry, bool> take)
    {
        using var changing = now.From(_last, isExclusive: true).GetEnumerator();
        using var changed = _before.From(_last, isExclusive: true).GetEnumerator();
        var (isChanging, isChanged) = (changing.MoveNext(), changed.MoveNext());
        while (isChanging || isChanged)
        {
            var order = !isChanged ? -1 : !isChanging ? 1 : changing.Current.Key.AsSpan().SequenceCompareTo(changed.Current.Key);
            var next = order < 0 ? changing.Current : changed.Current;
            _last = next.Key;
            if (!ReferenceEquals(next.Value, None) && !take(next))
                return true;
            if (order <= 0)
                isChanging = changing.MoveNext();
            if (order >= 0)
                isChanged = changed.MoveNext();
        }

        return false;
    }

    /// <summary>Saves an entry before it changes, unless already read or saved. Null means absent.</summary>
    public void Save(byte[] key, Entry? entry)
    {
        if (_last.AsSpan().SequenceCompareTo(key) < 0 && !_before.Contains(key))
            _before.Add(new Entry(key, entry?.Value.AsSpan().ToArray() ?? None));
    }

    public void Dispose() => end(this);
}

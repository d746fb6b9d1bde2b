using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// Writes the page index of a database. Given an earlier index, it reads only the pages that contain keys changed since then.
/// </summary>
internal sealed class PageIndexSnapshot : IStateSnapshot
{
    private readonly IEntrySource _entries;
    private readonly IEntryCursor _cursor;
    private readonly PageCutter _cutter;
    private readonly IEnumerator<bool> _steps;
    private IBufferWriter<byte> _destination = null!;
    private long _written;

    // Whether the cursor is at the entry after the last one passed to the cutter.
    private bool _isInPlace;

    /// <summary>Takes the earlier pages, and a sorted superset of the keys changed since. Without them, all entries are read.</summary>
    public PageIndexSnapshot(IEntrySource entries, (IEnumerable<Page> Pages, IEnumerable<byte[]> Changed)? earlier)
    {
        _entries = entries;
        _cursor = entries.OpenCursor();
        _cutter = new PageCutter(Reread, page => _written += page.Write(_destination));
        _steps = (earlier is var (pages, changed) ? Update(pages, changed) : ReadAll()).GetEnumerator();
    }

    /// <exception cref="InvalidDataException">The earlier index has become unreadable.</exception>
    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        (_destination, _written) = (destination, 0);
        while (_written < bytes)
        {
            if (_steps.MoveNext())
                continue;
            _cutter.End();
            return false;
        }

        return true;
    }

    public void Dispose()
    {
        _steps.Dispose();
        _cursor.Dispose();
    }

    // Each step of these enumerations gives the cutter at most one part.
    private IEnumerable<bool> ReadAll()
    {
        MoveTo([]);
        while (_cursor.IsValid)
            yield return AddEntry();
    }

    private IEnumerable<bool> Update(IEnumerable<Page> pages, IEnumerable<byte[]> changed)
    {
        using var keys = changed.GetEnumerator();
        var key = Next(keys);
        foreach (var page in pages)
        {
            for (; key is not null && !page.Covers(key) && key.AsSpan().SequenceCompareTo(page.Start) < 0; key = Next(keys))
                yield return AddIfPresent(key);

            if (key is null || !page.Covers(key))
            {
                _cutter.Add(page);
                _isInPlace = false;
                yield return true;
                continue;
            }

            MoveTo(key.AsSpan().SequenceCompareTo(page.Start) < 0 ? key : page.Start);
            while (_cursor.IsValid && page.Covers(_cursor.Key))
                yield return AddEntry();
            while (key is not null && page.Covers(key))
                key = Next(keys);
        }

        for (; key is not null; key = Next(keys))
            yield return AddIfPresent(key);
    }

    private static byte[]? Next(IEnumerator<byte[]> keys) => keys.MoveNext() ? keys.Current : null;

    private void MoveTo(byte[] key)
    {
        if (!_isInPlace)
            _cursor.Seek(key);
        _isInPlace = true;
    }

    private bool AddIfPresent(byte[] key)
    {
        MoveTo(key);
        return _cursor.IsValid && _cursor.Key.SequenceEqual(key) && AddEntry();
    }

    private bool AddEntry()
    {
        _cutter.Add(_cursor.Key, _cursor.Value);
        _cursor.Next();
        return true;
    }

    private ReadOnlyMemory<byte> Reread(byte[] start, int length)
    {
        using var cursor = _entries.OpenCursor();
        var entries = new ArrayBufferWriter<byte>(length);
        cursor.Seek(start);
        Page.ReadEntries(cursor, length, entries);
        return entries.WrittenMemory;
    }
}

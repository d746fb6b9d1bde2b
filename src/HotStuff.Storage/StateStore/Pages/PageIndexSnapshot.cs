using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// Writes the page index of a database. Given an earlier index, it reads only the pages that contain keys changed since then.
/// </summary>
internal sealed class PageIndexSnapshot : IStateSnapshot
{
    private readonly IEntrySource _entries;
    private readonly EntryCursor _cursor;
    private readonly PageCutter _cutter;
    private readonly IEnumerator<bool> _steps;
    private IBufferWriter<byte> _destination = null!;

    /// <summary>Takes the earlier pages, and the ranges changed since, by their first keys. Without them, all entries are read.</summary>
    public PageIndexSnapshot(IEntrySource entries, (IEnumerable<Page> Pages, IEnumerable<ChangedRange> Changed)? earlier)
    {
        _entries = entries;
        _cursor = entries.OpenCursor();
        _cutter = new PageCutter(Reread, page => Length += page.Write(_destination));
        _steps = (earlier is var (pages, changed) ? Update(pages, changed) : Read([], before: null)).GetEnumerator();
    }

    /// <summary>The bytes written so far.</summary>
    public long Length { get; private set; }

    /// <exception cref="InvalidDataException">The earlier index has become unreadable.</exception>
    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        _destination = destination;
        var end = Length + bytes;
        while (Length < end)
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
    private IEnumerable<bool> Read(byte[] first, Page? before)
    {
        for (_cursor.Seek(first); _cursor.IsValid && before?.IsAbove(_cursor.Key) != false; _cursor.Next())
        {
            _cutter.Add(_cursor.Key, _cursor.Value);
            yield return true;
        }
    }

    private IEnumerable<bool> Update(IEnumerable<Page> pages, IEnumerable<ChangedRange> changed)
    {
        using var ranges = changed.GetEnumerator();
        var range = Next(ranges);

        // The entries from this key up to the next unchanged page must be read.
        byte[]? unread = null;
        foreach (var page in pages)
        {
            for (; range is not null && page.IsAbove(range.Last); range = Next(ranges))
                unread ??= range.First;
            if (range is not null && !page.IsBelow(range.First))
            {
                unread ??= range.First.AsSpan().SequenceCompareTo(page.Start) < 0 ? range.First : page.Start;
                continue;
            }

            foreach (var step in unread is null ? [] : Read(unread, page))
                yield return step;
            unread = null;
            _cutter.Add(page);
            yield return true;
        }

        unread ??= range?.First;
        foreach (var step in unread is null ? [] : Read(unread, before: null))
            yield return step;
    }

    private static ChangedRange? Next(IEnumerator<ChangedRange> ranges) => ranges.MoveNext() ? ranges.Current : null;

    private ReadOnlyMemory<byte> Reread(byte[] start, int length)
    {
        using var cursor = _entries.OpenCursor();
        var entries = new ArrayBufferWriter<byte>(length);
        cursor.Seek(start);
        Page.ReadEntries(cursor, length, entries);
        return entries.WrittenMemory;
    }
}

using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Lists the rows of all tables. A page depends only on its request, and not on the replica's height.</summary>
internal sealed class RowPages(Declarations declarations, MachineState state, UndoLog undo)
{
    private const int PageBytes = 256 * 1024;

    private readonly ArrayBufferWriter<byte> _rows = new();
    private readonly ITable[] _tables = [.. declarations.Tables.Select(one => one.Table).OrderBy(one => one.Name, StringComparer.Ordinal)];

    /// <summary>Parses a page without its first byte; null if it is malformed. The last page has no key.</summary>
    public static (List<RowChange> Rows, byte[]? LastKey)? TryRead(ReadOnlySpan<byte> page)
    {
        var reader = new CanonicalReader(page);
        var lastKey = reader.Take(reader.Int32());
        var rows = ChangeEncoding.ReadRows(ref reader);
        return reader.Failed ? null : (rows, lastKey.IsEmpty ? null : lastKey.ToArray());
    }

    /// <summary>Writes the response kind, the length (4) and bytes of the last key if more rows follow, and the rows.</summary>
    public void Write(RowsRequest request, IBufferWriter<byte> page)
    {
        if (!undo.Reaches(request.At.Number) || Journal.ProblemOf(state.Store, state.Clock, request.Check) is not null)
        {
            page.Write([(byte)AnswerKind.Gone]);
            return;
        }

        _rows.ResetWrittenCount();
        var lastKey = WriteRows(request);
        var head = new CanonicalWriter(page.GetSpan(1 + 4));
        head.Byte((byte)AnswerKind.Answer);
        head.Int32(lastKey.Length);
        page.Advance(head.Length);
        page.Write(lastKey);
        page.Write(_rows.WrittenSpan);
    }

    private static bool IsBelow(ReadOnlySpan<byte> key, ReadOnlySpan<byte> other) => key.SequenceCompareTo(other) < 0;

    private byte[] WriteRows(RowsRequest request)
    {
        var last = request.AfterKey;
        foreach (var table in _tables)
        {
            foreach (var (key, row) in RowsAt(request.At.Number, IsBelow(last, table.Prefix) ? table.Prefix : [.. last, 0], table.CountKey))
            {
                if (_rows.WrittenCount > 0 && _rows.WrittenCount + row.Length > PageBytes)
                    return last;
                var json = ChangeEncoding.JsonOf(table.KeyFormat, key.AsSpan(table.Prefix.Length));
                ChangeEncoding.WriteRow(_rows, table.Prefix.AsSpan(..^1), json, row);
                last = key;
            }
        }

        return [];
    }

    /// <summary>Undoes the later changes for about a page at a time, so that the rest of the table is never read.</summary>
    private IEnumerable<(byte[] Key, byte[] Row)> RowsAt(long change, byte[] first, byte[] limit)
    {
        while (IsBelow(first, limit))
        {
            var (current, end) = ReadCurrent(first, limit);
            foreach (var (key, earlier) in undo.Since(change, first, end))
            {
                while (current.TryPeek(out var next) && IsBelow(next.Key, key))
                    yield return current.Dequeue();
                if (current.TryPeek(out var same) && !IsBelow(key, same.Key))
                    current.Dequeue();
                if (earlier is not null)
                    yield return (key, earlier);
            }

            foreach (var row in current)
                yield return row;
            first = end;
        }
    }

    private (Queue<(byte[] Key, byte[] Row)> Rows, byte[] End) ReadCurrent(byte[] first, byte[] limit)
    {
        var (rows, bytes) = (new Queue<(byte[], byte[])>(), 0);
        using var cursor = state.Store.Entries.OpenCursor();
        for (cursor.Seek(first, limit); cursor.IsValid && bytes < PageBytes; cursor.Next())
        {
            rows.Enqueue((cursor.Key.ToArray(), cursor.Value.ToArray()));
            bytes += cursor.Key.Length + cursor.Value.Length;
        }

        return (rows, cursor.IsValid ? cursor.Key.ToArray() : limit);
    }
}

using System.Buffers;
using System.Text;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>Finds the changes of the rows whose stored keys have a prefix. Each change is reduced to those rows.</summary>
internal sealed class RowHistory(MachineState state, ITable table, byte[] prefix)
{
    private const int SliceBytes = 1024 * 1024;

    /// <summary>
    /// Copies a slice of the feed, newest first, which any thread can then search. A change without rows may have written these, so it is
    /// included. Also returns the slice's lowest number, unless the feed ends there.
    /// </summary>
    public (IEnumerable<Change> Changes, long? Next) SearchFeed(long below)
    {
        var (slice, bytes) = (new List<(long Number, byte[] Stored, List<byte[]> Parts)>(), 0L);
        using var cursor = state.Store.Entries.OpenCursor();
        cursor.SeekDown(OwnKeys.Of(OwnEntry.Change, below), OwnKeys.Of(OwnEntry.Change, Clock.Read(state.Store).LastDropped));
        for (; cursor.IsValid && bytes < SliceBytes; cursor.Next())
        {
            var (number, stored) = (OwnKeys.NumberOf(cursor.Key), cursor.Value.ToArray());
            slice.Add((number, stored, ChangeEncoding.PartsOf(stored).Read(state.Store, number)));
            bytes += Journal.SizeOf(stored);
        }

        var changes = slice.Select(one => Reduce(ChangeEncoding.TryRead(one.Number, one.Stored)!, one.Parts));
        return (changes.Where(change => change.Rows is not []), cursor.IsValid ? slice[^1].Number : null);
    }

    /// <summary>Searches the writes that are about to be committed. Unlike the feed, they have the rows of every change.</summary>
    public Change? FindPending(long number, ChangeCause cause, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        var rows = new List<RowChange>();
        using var written = state.Tables.OpenChanges();
        for (written?.Seek(prefix); written is { IsValid: true } && written.Key.StartsWith(prefix); written.Next())
        {
            var key = ChangeEncoding.JsonOf(table.KeyFormat, written.Key[table.Prefix.Length..]);
            rows.Add(new RowChange(table.Name, key, written.IsRemoval ? default : written.Value.ToArray()));
        }

        return rows is [] ? null : new Change
        {
            Position = new ChangePosition(number, history: 0),
            Height = state.Context.Height,
            Time = DateTimeOffset.FromUnixTimeMilliseconds(state.Clock.Time),
            Cause = cause,
            Caller = state.Caller is { } grant ? new ChangeCaller(grant.Owner, grant.Name) : null,
            Name = Encoding.UTF8.GetString(Envelope.NameOf(call)),
            Command = Envelope.JsonOf(call).ToArray(),
            Answer = answer.ToArray(),
            Rows = rows,
        };
    }

    private Change Reduce(Change change, List<byte[]> parts)
    {
        var rows = parts is [] ? change.Rows : parts.SelectMany(part => RowParts.RowsIn(part));
        change.Rows = rows?.Where(row => row.Table == table.Name && HasPrefix(row)).ToList();
        return change;
    }

    private bool HasPrefix(RowChange row)
    {
        var key = new ArrayBufferWriter<byte>();
        table.KeyFormat.ParseJson(JsonElement.Parse(row.Key.Span), key);
        return key.WrittenSpan.StartsWith(prefix.AsSpan(table.Prefix.Length));
    }
}

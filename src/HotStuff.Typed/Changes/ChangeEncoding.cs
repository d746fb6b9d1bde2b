using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>What caused a change.</summary>
internal enum ChangeCause : byte
{
    Client = 0,
    Timer = 1,
    VersionStart = 2,
}

/// <summary>
/// The stored form of a change in both typed formats (docs/internals/typed-encoding.md). A feed that was migrated contains both.
/// </summary>
internal sealed class ChangeEncoding(Declarations declarations)
{
    // Format 1 starts with a height, whose first byte is below 128.
    private const byte Format2 = 0x82;

    // Never stored: a client gets it in place of a change that it may not see.
    private const byte HiddenChange = 0x83;

    private const byte NoRows = 0;
    private const byte AllRows = 1;
    private const byte SomeRows = 2;
    private const byte RowsInParts = 3;

    // Separates a client's name from its owner's. UTF-8 never has this byte.
    private const byte BeforeOwnerName = 0xff;

    private const int AuthorityBytes = 32;
    private const int BlockBytes = 8;

    private readonly ArrayBufferWriter<byte> _rows = new();

    public static long HeightOf(ReadOnlySpan<byte> change) => BinaryPrimitives.ReadInt64BigEndian(HeightAndTimeOf(change));

    public static RowParts PartsOf(ReadOnlySpan<byte> change)
    {
        if (change[0] != Format2)
            return default;
        var reader = new CanonicalReader(change[(1 + 8 + 8)..]);
        // The call, the response, the block, the version, the cause and the caller.
        reader.Take(reader.Int32());
        reader.Take(reader.Int32());
        reader.Take(BlockBytes + 4 + 1);
        reader.Take(reader.Int32());
        return reader.Byte() == RowsInParts ? new RowParts(reader.Int32(), reader.Int64()) : default;
    }

    /// <summary>
    /// The <see cref="ChangePosition.History"/> for a client that sees only a part of the change. It stays valid when the filter changes,
    /// and reveals nothing about the rest.
    /// </summary>
    public static long PartialHistoryOf(ReadOnlySpan<byte> change) => ChangePosition.HistoryOf(HeightAndTimeOf(change));

    public static byte[] Hidden(ReadOnlySpan<byte> stored) => [HiddenChange, .. HeightAndTimeOf(stored)];

    /// <summary>Removes rows from a stored change, of which <paramref name="change"/> is the parsed form.</summary>
    public static byte[] WithRowsWhere(byte[] stored, Change change, Func<RowChange, bool> isShown)
    {
        var all = change.Parts == default ? change.Rows ?? [] : [];
        var shown = all.Where(isShown).ToList();
        if (shown.Count == all.Count)
            return stored;
        var head = stored.Length - all.Sum(row => SizeOf(row.Table.Length, row.Key.Length, row.Row.Length)) - 1;
        return [.. stored.AsSpan(0, head), SomeRows, .. BytesOf(shown)];
    }

    public static ReadOnlySpan<byte> BytesOf(IEnumerable<RowChange> rows)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var row in rows)
            WriteRow(bytes, Encoding.ASCII.GetBytes(row.Table), row.Key.Span, row.Row.Span);
        return bytes.WrittenSpan;
    }

    public static byte[] InFormat1(Height height, long time, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        var bytes = new byte[8 + 8 + 4 + call.Length + answer.Length];
        var writer = new CanonicalWriter(bytes);
        writer.Int64(height.Number);
        writer.Int64(time);
        WriteSized(ref writer, call);
        writer.Bytes(answer);
        return bytes;
    }

    /// <summary>Parses a change of either format; null if it is malformed.</summary>
    public static Change? TryRead(long number, ReadOnlySpan<byte> bytes)
    {
        var hasDetails = bytes is [Format2, ..];
        var isHidden = bytes is [HiddenChange, ..];
        var reader = new CanonicalReader(hasDetails || isHidden ? bytes[1..] : bytes);
        var height = reader.Int64();
        var time = reader.Int64();
        if (isHidden)
            return reader.AtEnd ? HiddenAt(new ChangePosition(number, PartialHistoryOf(bytes)), height, time) : null;
        var call = reader.Take(reader.Int32());
        if (reader.Failed || !Envelope.IsCall(call))
            return null;
        var change = new Change
        {
            Position = new ChangePosition(number, ChangePosition.HistoryOf(bytes)),
            Height = new Height(height),
            Time = DateTimeOffset.FromUnixTimeMilliseconds(time),
            Name = Encoding.UTF8.GetString(Envelope.NameOf(call)),
            Command = Envelope.JsonOf(call).ToArray(),
            Answer = reader.Take(hasDetails ? reader.Int32() : reader.Remaining).ToArray(),
        };
        if (hasDetails && ReadDetails(ref reader, change) == SomeRows)
            (change.Position, change.IsFiltered) = (new ChangePosition(number, PartialHistoryOf(bytes)), true);
        return reader.Failed ? null : change;
    }

    public static byte[] EncodeCaller(ClientGrant grant, bool withOwnerName) => withOwnerName
        ? [.. grant.OwnerBytes.Span, .. Encoding.UTF8.GetBytes(grant.Name), BeforeOwnerName, .. Encoding.UTF8.GetBytes(grant.OwnerName)]
        : [.. grant.OwnerBytes.Span, .. Encoding.UTF8.GetBytes(grant.Name)];

    public static void WriteRow(IBufferWriter<byte> rows, ReadOnlySpan<byte> table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
    {
        var writer = new CanonicalWriter(rows.GetSpan(SizeOf(table.Length, key.Length, row.Length)));
        WriteSized(ref writer, table);
        WriteSized(ref writer, key);
        WriteSized(ref writer, row);
        rows.Advance(writer.Length);
    }

    /// <summary>Reads rows up to the end of the bytes.</summary>
    public static List<RowChange> ReadRows(ref CanonicalReader reader)
    {
        var rows = new List<RowChange>();
        while (!reader.Failed && reader.Remaining > 0)
        {
            var table = Encoding.ASCII.GetString(reader.Take(reader.Int32()));
            rows.Add(new RowChange(table, key: reader.Take(reader.Int32()).ToArray(), row: reader.Take(reader.Int32()).ToArray()));
        }

        return rows;
    }

    public static byte[] JsonOf(KeyFormat format, ReadOnlySpan<byte> key)
    {
        using var json = JsonBuffer.Rent();
        format.WriteJson(ref key, json.Writer);
        return json.Written.ToArray();
    }

    /// <summary>Encodes a change with the rows that the rules have just committed, and stores its parts.</summary>
    public byte[] Encode(MachineState state, ChangeCause cause, byte[] caller, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        // Earlier blocks have committed the other rows of a long migration.
        var extent = state.IsMigrating ? NoRows : EncodeRows(state);
        var rows = extent == NoRows ? [] : _rows.WrittenSpan;
        Span<byte> block = stackalloc byte[Digest.Size];
        state.Context.Block.Hash.CopyTo(block);

        var bytes = new byte[1 + 8 + 8 + (3 * 4) + BlockBytes + 4 + 1 + 1 + call.Length + answer.Length + caller.Length + rows.Length];
        var writer = new CanonicalWriter(bytes);
        writer.Byte(Format2);
        writer.Int64(state.Context.Height.Number);
        writer.Int64(state.Clock.Time);
        WriteSized(ref writer, call);
        WriteSized(ref writer, answer);
        writer.Int64(BinaryPrimitives.ReadInt64BigEndian(block));
        writer.Int32(state.Clock.Version);
        writer.Byte((byte)cause);
        WriteSized(ref writer, caller);
        writer.Byte(extent);
        writer.Bytes(rows);
        return bytes;
    }

    private static int SizeOf(int table, int key, int row) => (3 * 4) + table + key + row;

    private static ReadOnlySpan<byte> HeightAndTimeOf(ReadOnlySpan<byte> change) =>
        change.Slice(change[0] is Format2 or HiddenChange ? 1 : 0, 8 + 8);

    private static Change HiddenAt(ChangePosition position, long height, long time) => new()
    {
        Position = position,
        Height = new Height(height),
        Time = DateTimeOffset.FromUnixTimeMilliseconds(time),
        Name = Change.HiddenName,
        Command = "null"u8.ToArray(),
        Answer = "null"u8.ToArray(),
        Rows = [],
        IsFiltered = true,
    };

    private static void WriteSized(ref CanonicalWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Int32(bytes.Length);
        writer.Bytes(bytes);
    }

    private static ChangeCaller ReadCaller(string owner, ReadOnlySpan<byte> names) => names.IndexOf(BeforeOwnerName) is >= 0 and var end
        ? new(owner, Encoding.UTF8.GetString(names[..end])) { ListedName = Encoding.UTF8.GetString(names[(end + 1)..]) }
        : new(owner, Encoding.UTF8.GetString(names));

    /// <summary>Returns which rows the bytes have.</summary>
    private static byte ReadDetails(ref CanonicalReader reader, Change change)
    {
        reader.Take(BlockBytes);
        change.Version = reader.Int32();
        change.Cause = (ChangeCause)reader.Byte();
        if (reader.Take(reader.Int32()) is { Length: >= AuthorityBytes } caller)
            change.Caller = ReadCaller(Convert.ToHexStringLower(caller[..AuthorityBytes]), caller[AuthorityBytes..]);
        var extent = reader.Byte();
        if (extent is AllRows or SomeRows)
            change.Rows = ReadRows(ref reader);
        else if (extent == RowsInParts)
            change.Parts = new RowParts(reader.Int32(), reader.Int64());
        return extent;
    }

    /// <summary>Returns which rows the change has, and leaves the bytes that follow in the buffer.</summary>
    private byte EncodeRows(MachineState state)
    {
        _rows.ResetWrittenCount();
        var (parts, number) = (default(RowParts), state.Clock.LastChange + 1);
        var limit = state.Format.MaxChangeRowBytes;
        using var written = state.Tables.OpenChanges();
        if (written is null)
            return AllRows;
        // Timers and index entries sort before all tables.
        for (written.Seek([1]); written.IsValid; written.Next())
        {
            var nameLength = written.Key.IndexOf((byte)0);
            // A key without a 0 byte holds a table's row count.
            if (nameLength < 0)
                continue;
            var table = written.Key[..nameLength];
            var key = JsonOf(declarations.KeyFormatOf(table), written.Key[(nameLength + 1)..]);
            var row = written.IsRemoval ? [] : written.Value;
            if (_rows.WrittenCount + SizeOf(table.Length, key.Length, row.Length) > limit)
            {
                if (!state.Format.KeepsLargeChanges)
                    return NoRows;
                StorePart();
            }

            WriteRow(_rows, table, key, row);
        }

        if (parts == default && _rows.WrittenCount <= limit)
            return AllRows;
        StorePart();
        var writer = new CanonicalWriter(_rows.GetSpan(4 + 8));
        writer.Int32(parts.Count);
        writer.Int64(parts.Bytes);
        _rows.Advance(writer.Length);
        return RowsInParts;

        void StorePart()
        {
            if (_rows.WrittenCount > 0)
                parts = parts.Add(state.Store, number, _rows.WrittenSpan);
            _rows.ResetWrittenCount();
        }
    }
}

using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>A value as its file lists it. The time of erasure is in Unix milliseconds.</summary>
internal sealed record FileEntry(Guid Id, byte[] Commitment, int Length, long EraseAt)
{
    public int SaltedLength => PrivateValues.Commitment.SaltBytes + Length;

    public static FileEntry Of(ValueRow row) => new(row.Id, row.Commitment, row.Length, row.EraseAt);

    public bool Is(ValueRow row) => Length == row.Length && Commitment.AsSpan().SequenceEqual(row.Commitment);
}

/// <summary>
/// An open file with one large value, or with the small values of a pack. Encoding: the format (1), the number of values (2), the id,
/// commitment, length and time of erasure of each, and then the salt and the bytes of each.
/// </summary>
internal sealed class ValueFile : IDisposable
{
    private const byte Format = 1;
    private const int HeadBytes = 1 + 2;
    private const int EntryBytes = Ids.Bytes + ValueRow.CommitmentBytes + 4 + 8;

    private readonly Dictionary<Guid, (FileEntry Entry, long Start, int Listed)> _values = [];

    /// <summary>Takes ownership of the stream. A file that is absent or damaged has no entries.</summary>
    public ValueFile(Stream? stream)
    {
        Stream = stream ?? Stream.Null;
        try
        {
            if (ReadEntries() != Stream.Length)
                _values.Clear();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public Stream Stream { get; }

    public IEnumerable<FileEntry> Entries => _values.Values.Select(value => value.Entry);

    public bool IsEmpty => _values.Count == 0;

    /// <summary>Where the salt of a file's only value begins.</summary>
    public static int StartOfSingle => HeadBytes + EntryBytes;

    public static byte[] HeaderOf(IReadOnlyCollection<FileEntry> entries)
    {
        var bytes = new byte[HeadBytes + (entries.Count * EntryBytes)];
        var writer = new CanonicalWriter(bytes);
        writer.Byte(Format);
        writer.UInt16((ushort)entries.Count);
        foreach (var entry in entries)
        {
            writer.Bytes(Ids.BytesOf(entry.Id));
            writer.Bytes(entry.Commitment);
            writer.Int32(entry.Length);
            writer.Int64(entry.EraseAt);
        }

        return bytes;
    }

    public bool Has(Guid id) => _values.ContainsKey(id);

    public bool Has(ValueRow row) => _values.TryGetValue(row.Id, out var value) && value.Entry.Is(row);

    /// <summary>Moves the stream to a value's salt.</summary>
    public Stream SeekTo(Guid id)
    {
        Stream.Position = _values[id].Start;
        return Stream;
    }

    /// <summary>Where a value's salt and bytes are, and its commitment. Once that is zero, the file no longer lists the value.</summary>
    public (long Start, int Length)[] PartsOf(Guid id) =>
        [(_values[id].Start, _values[id].Entry.SaltedLength), (_values[id].Listed + Ids.Bytes, ValueRow.CommitmentBytes)];

    public byte[] ReadSalted(Guid id)
    {
        var bytes = new byte[_values[id].Entry.SaltedLength];
        SeekTo(id).ReadExactly(bytes);
        return bytes;
    }

    public void Dispose() => Stream.Dispose();

    /// <summary>Returns the length that the file must have.</summary>
    private long ReadEntries()
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        if (Stream.ReadAtLeast(head, HeadBytes, throwOnEndOfStream: false) < HeadBytes || head[0] != Format)
            return -1;
        var count = (head[1] << 8) | head[2];
        var end = HeadBytes + ((long)count * EntryBytes);
        if (count > Ids.PerPack || end > Stream.Length)
            return -1;
        var table = new byte[count * EntryBytes];
        Stream.ReadExactly(table);
        for (var reader = new CanonicalReader(table); reader.Remaining > 0;)
        {
            var entry = new FileEntry(
                Ids.Read(reader.Take(Ids.Bytes)), reader.Take(ValueRow.CommitmentBytes).ToArray(), reader.Int32(), reader.Int64());
            if (entry.Length is < 0 or > PrivateValue.MaxLength)
                return -1;
            if (entry.Commitment.AsSpan().ContainsAnyExcept((byte)0))
                _values[entry.Id] = (entry, end, HeadBytes + reader.Position - EntryBytes);
            end += entry.SaltedLength;
        }

        return end;
    }
}

using System.Buffers.Binary;
using System.Text;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The kinds of records in backups and archives, numbered as in the files.</summary>
internal enum RecordKind : byte
{
    Handover = 1,
    Block = 2,
    Certificate = 3,
    Checkpoint = 4,
    Manifest = 5,
    Chunk = 6,
    Pages = 7,
    UncommittedBlock = 8,
    End = 9,
    Checksums = 10,
    LostRevocations = 11,
}

/// <summary>An unverified record. <paramref name="Next"/> is the offset after it.</summary>
internal readonly record struct FileRecord(RecordKind Kind, ReadOnlyMemory<byte> Content, long Offset, long Next);

/// <summary>The framing of backups and archive files (docs/internals/state-storage.md). It does not own the stream.</summary>
/// <remarks>The checksums only tell damage from forgery. What a record contains is verified against certificates.</remarks>
internal sealed class RecordFile(Stream stream, string name, string type)
{
    /// <summary>What a record takes besides its content.</summary>
    public const int FramingBytes = HeaderBytes + ChecksumBytes;

    private const int Version = 1;
    private const int HeaderBytes = 1 + 4;
    private const int ChecksumBytes = 4;

    // The longest records are blocks of 16 MiB, and manifests of 64 MiB.
    private const int MaxContentBytes = 80 * 1024 * 1024;

    public long Length => stream.Length;

    /// <summary>The highest version of this type of file.</summary>
    public int LatestVersion { get; init; } = Version;

    /// <summary>The offset of the first record.</summary>
    public long Start => Magic.Length + Digest.Size;

    private byte[] Magic { get; } = Encoding.ASCII.GetBytes($"hotstuff/{type}/{Version}\n");

    private int VersionOffset => Magic.Length - 2;

    /// <summary>Replaces the content with the header.</summary>
    public void Begin(ChainId chain)
    {
        stream.SetLength(0);
        stream.Position = 0;
        stream.Write([.. Magic, .. chain.Hash.ToArray()]);
    }

    /// <summary>Declares that the file has records of a later version, so that older binaries do not take them for damage.</summary>
    public void RaiseVersion(int version)
    {
        stream.Position = VersionOffset;
        stream.Write([(byte)('0' + version)]);
    }

    /// <exception cref="StoreException">The file has another type, version or chain.</exception>
    public void CheckHeader(ChainId chain)
    {
        var header = new byte[Start];
        stream.Position = 0;
        var found = header.AsSpan(0, stream.ReadAtLeast(header, header.Length, throwOnEndOfStream: false));
        if (header[VersionOffset] - '0' is > Version and var version && version <= LatestVersion)
            header[VersionOffset] = Magic[VersionOffset];
        if (found.Length < header.Length && found.CommonPrefixLength(Magic) == Math.Min(found.Length, Magic.Length))
            throw Truncated();
        if (!found.StartsWith(Magic))
        {
            throw new StoreException(found.StartsWith(Magic.AsSpan(..VersionOffset))
                ? $"{name} has a format that this binary does not support: use the binary that wrote it"
                : $"{name} is not a HotStuff {type} file");
        }

        if (new ChainId(new Digest(found[Magic.Length..])) is var other && other != chain)
            throw new StoreException($"{name} is of chain {other}, but the genesis file is of chain {chain}");
    }

    public void Append(RecordKind kind, ReadOnlySpan<byte> content)
    {
        Span<byte> frame = stackalloc byte[HeaderBytes];
        frame[0] = (byte)kind;
        BinaryPrimitives.WriteInt32BigEndian(frame[1..], content.Length);
        MoveTo(stream.Length);
        stream.Write(frame);
        stream.Write(content);
        BinaryPrimitives.WriteUInt32BigEndian(frame, Checksum.Append((byte)kind, content));
        stream.Write(frame[..ChecksumBytes]);
    }

    /// <summary>Null if the file ends before the record does.</summary>
    /// <exception cref="StoreException">The record fails its checksum.</exception>
    public FileRecord? TryRead(long offset)
    {
        Span<byte> frame = stackalloc byte[HeaderBytes];
        MoveTo(offset);
        if (stream.ReadAtLeast(frame, HeaderBytes, throwOnEndOfStream: false) < HeaderBytes)
            return null;
        var (kind, length) = (frame[0], BinaryPrimitives.ReadInt32BigEndian(frame[1..]));
        if (length is < 0 or > MaxContentBytes)
            throw Altered(offset, "a record has an impossible length");
        var next = offset + HeaderBytes + length + ChecksumBytes;
        if (next > stream.Length)
            return null;
        var content = GC.AllocateUninitializedArray<byte>(length);
        stream.ReadExactly(content);
        stream.ReadExactly(frame[..ChecksumBytes]);
        return BinaryPrimitives.ReadUInt32BigEndian(frame) == Checksum.Append(kind, content)
            ? new FileRecord((RecordKind)kind, content, offset, next)
            : throw Altered(offset, "a record fails its checksum");
    }

    /// <summary>Where the record at an offset would end, by its header alone; null if no record has such a header.</summary>
    public long? ClaimedEnd(long offset)
    {
        Span<byte> length = stackalloc byte[HeaderBytes - 1];
        MoveTo(offset);
        return stream.ReadByte() is >= (int)RecordKind.Handover and <= (int)RecordKind.End
            && stream.ReadAtLeast(length, length.Length, throwOnEndOfStream: false) == length.Length
            && BinaryPrimitives.ReadInt32BigEndian(length) is >= 0 and <= MaxContentBytes and var content
                ? offset + FramingBytes + content
                : null;
    }

    public FileRecord Read(long offset) => TryRead(offset) ?? throw Truncated();

    public FileRecord Read(long offset, RecordKind expected) =>
        Read(offset) is var record && record.Kind == expected ? record : throw Altered(offset, $"a record of kind {expected} is missing");

    public StoreException Truncated() => new($"{name} is truncated after {stream.Length} bytes");

    public StoreException Altered(long offset, string how) => new($"{name} is damaged or altered at byte {offset}: {how}");

    // A seek would flush the stream's buffer.
    private void MoveTo(long offset)
    {
        if (stream.Position != offset)
            stream.Position = offset;
    }
}

using System.Buffers.Binary;
using static Google.Protobuf.WireFormat;

namespace HotStuff.Cluster;

/// <summary>
/// Allocation-free reader of untrusted protobuf. Callers ask for the fields in ascending order, as encoders write them, so no two parsers
/// can disagree. An unknown, repeated, misplaced or truncated field stays unread, and <see cref="IsAtEnd"/> stays false.
/// </summary>
internal ref struct ProtobufReader(ReadOnlyMemory<byte> message)
{
    private const int MaxVarintSize = 10;

    private ReadOnlyMemory<byte> _rest = message;

    public readonly bool IsAtEnd => _rest.IsEmpty;

    public ulong? Varint(int field)
    {
        var rest = _rest.Span;
        if (!TryTag(ref rest, field, WireType.Varint) || !TryVarint(ref rest, out var number))
            return null;
        _rest = _rest[^rest.Length..];
        return number;
    }

    public ulong? Fixed64(int field)
    {
        var rest = _rest.Span;
        if (!TryTag(ref rest, field, WireType.Fixed64) || !BinaryPrimitives.TryReadUInt64LittleEndian(rest, out var number))
            return null;
        _rest = _rest[^(rest.Length - sizeof(ulong))..];
        return number;
    }

    /// <summary>An absent field is empty.</summary>
    public ReadOnlyMemory<byte> Bytes(int field) => TryBytes(field, out var bytes) ? bytes : default;

    public bool TryBytes(int field, out ReadOnlyMemory<byte> bytes)
    {
        bytes = default;
        var rest = _rest.Span;
        if (!TryTag(ref rest, field, WireType.LengthDelimited) || !TryVarint(ref rest, out var length) || length > (ulong)rest.Length)
            return false;
        bytes = _rest[^rest.Length..][..(int)length];
        _rest = _rest[^(rest.Length - bytes.Length)..];
        return true;
    }

    private static bool TryTag(ref ReadOnlySpan<byte> bytes, int field, WireType type) =>
        TryVarint(ref bytes, out var tag) && tag == MakeTag(field, type);

    private static bool TryVarint(ref ReadOnlySpan<byte> bytes, out ulong value)
    {
        value = 0;
        for (var i = 0; i < bytes.Length && i < MaxVarintSize; i++)
        {
            value |= (ulong)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] >= 0x80)
                continue;
            bytes = bytes[(i + 1)..];
            return true;
        }

        return false;
    }
}

using System.Buffers.Binary;

namespace HotStuff.Consensus;

/// <summary>
/// Writes the injective encoding for hashing and signing: fixed-size big-endian integers, 32-byte digests, length-prefixed variable data.
/// </summary>
internal ref struct CanonicalWriter
{
    private readonly Span<byte> _buffer;
    private int _position;

    /// <summary>Wraps a sufficiently large buffer. Never size it from a peer's claim.</summary>
    public CanonicalWriter(Span<byte> buffer)
    {
        _buffer = buffer;
        _position = 0;
    }

    /// <summary>Bytes written so far.</summary>
    public readonly int Length => _position;

    internal readonly ReadOnlySpan<byte> Written => _buffer[.._position];

    /// <summary>Writes one byte.</summary>
    public void Byte(byte value) => _buffer[_position++] = value;

    /// <summary>Writes two bytes.</summary>
    public void UInt16(ushort value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(_buffer[_position..], value);
        _position += 2;
    }

    /// <summary>Writes four bytes.</summary>
    public void Int32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(_buffer[_position..], value);
        _position += 4;
    }

    /// <summary>Writes eight bytes.</summary>
    public void Int64(long value)
    {
        BinaryPrimitives.WriteInt64BigEndian(_buffer[_position..], value);
        _position += 8;
    }

    /// <summary>Writes sixteen bytes.</summary>
    public void UInt128(UInt128 value)
    {
        BinaryPrimitives.WriteUInt128BigEndian(_buffer[_position..], value);
        _position += 16;
    }

    /// <summary>Writes 32 bytes.</summary>
    public void Digest(Digest value)
    {
        value.CopyTo(_buffer[_position..]);
        _position += Consensus.Digest.Size;
    }

    /// <summary>Writes bytes without a length prefix.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        value.CopyTo(_buffer[_position..]);
        _position += value.Length;
    }

    /// <summary>Writes an ASCII domain tag after a length byte.</summary>
    public void Tag(ReadOnlySpan<byte> tag)
    {
        Byte((byte)tag.Length);
        Bytes(tag);
    }
}

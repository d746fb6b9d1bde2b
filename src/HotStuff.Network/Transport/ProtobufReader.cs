using System.Buffers.Binary;

namespace HotStuff.Cluster;

/// <summary>Protobuf wire types.</summary>
internal enum ProtobufKind
{
    Varint = 0,

    Fixed64 = 1,

    Bytes = 2,
}

/// <summary>
/// Allocation-free reader of untrusted protobuf. Fields must be unique and ascending, as encoders write them, so no two parsers can
/// disagree.
/// </summary>
internal ref struct ProtobufReader(ReadOnlyMemory<byte> message)
{
    private ReadOnlyMemory<byte> _rest = message;

    public int Field { get; private set; }

    public ProtobufKind Kind { get; private set; }

    public ulong Number { get; private set; }

    public ReadOnlyMemory<byte> Bytes { get; private set; }

    public bool IsBroken { get; private set; }

    /// <summary>Reads a field; false at the end or when <see cref="IsBroken"/>.</summary>
    public bool Next()
    {
        if (_rest.IsEmpty || IsBroken)
            return false;
        IsBroken = !TryReadField();
        return !IsBroken;
    }

    private bool TryReadField()
    {
        if (!TryReadVarint(out var tag) || tag >> 3 is var field && (field <= (ulong)Field || field > 100))
            return false;
        (Field, Kind) = ((int)field, (ProtobufKind)(tag & 7));
        switch (Kind)
        {
            case ProtobufKind.Varint:
                if (!TryReadVarint(out var number))
                    return false;
                Number = number;
                return true;
            case ProtobufKind.Fixed64 when _rest.Length >= sizeof(ulong):
                Number = BinaryPrimitives.ReadUInt64LittleEndian(_rest.Span);
                _rest = _rest[sizeof(ulong)..];
                return true;
            case ProtobufKind.Bytes when TryReadVarint(out var length) && length <= (ulong)_rest.Length:
                Bytes = _rest[..(int)length];
                _rest = _rest[(int)length..];
                return true;
            default:
                return false;
        }
    }

    private bool TryReadVarint(out ulong value)
    {
        value = 0;
        var bytes = _rest.Span;
        for (var i = 0; i < bytes.Length && i < 10; i++)
        {
            value |= (ulong)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] >= 0x80)
                continue;
            _rest = _rest[(i + 1)..];
            return true;
        }

        return false;
    }
}

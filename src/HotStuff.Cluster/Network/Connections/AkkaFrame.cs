using System.Buffers.Binary;
using System.Text;
using Akka.Actor;
using static Google.Protobuf.WireFormat;

namespace HotStuff.Network;

/// <summary>Kinds of Akka.Remote frames.</summary>
internal enum AkkaFrameKind
{
    /// <summary>The handshake, the same both ways.</summary>
    Associate,

    Disassociate,

    /// <summary>Ends an association and forbids new ones.</summary>
    Quarantined,

    Heartbeat,

    /// <summary>Acknowledges system messages.</summary>
    Acknowledgement,

    Message,
}

/// <summary>
/// Zero-copy view of a frame: AkkaProtocolMessage, AkkaControlMessage, AkkaHandshakeInfo, AckAndEnvelopeContainer and RemoteEnvelope of
/// Akka.Remote's WireFormats.proto.
/// </summary>
internal readonly record struct AkkaFrame
{
    private const int MaxName = 255;
    private const ulong NoSequence = ulong.MaxValue;

    internal const int CommandAssociate = 1;
    private const int CommandDisassociate = 2;
    internal const int CommandHeartbeat = 3;
    private const int CommandShuttingDown = 4;
    private const int CommandQuarantined = 5;

    public AkkaFrameKind Kind { get; private init; }

    /// <summary>Claimed sender of a handshake.</summary>
    public Address? Origin { get; private init; }

    /// <summary>Whether the frame carries or acknowledges a system message.</summary>
    public bool IsSystem { get; private init; }

    public ReadOnlyMemory<byte> Recipient { get; private init; }

    /// <summary>The sender's actor path, or empty.</summary>
    public ReadOnlyMemory<byte> Sender { get; private init; }

    public int SerializerId { get; private init; }

    public ReadOnlyMemory<byte> Manifest { get; private init; }

    public ReadOnlyMemory<byte> Payload { get; private init; }

    /// <summary>Returns null unless Akka.Remote could have written the frame.</summary>
    public static AkkaFrame? TryParse(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var frame = reader.TryBytes(1, out var payload) ? ParsePayload(payload) : ParseControl(reader.Bytes(2));
        return reader.IsAtEnd ? frame : null;
    }

    /// <summary>Parses a message without its envelope; null if malformed.</summary>
    public static AkkaFrame? TryParseSerialized(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var frame = new AkkaFrame
        {
            Kind = AkkaFrameKind.Message,
            Payload = reader.Bytes(1),
            SerializerId = unchecked((int)(reader.Varint(2) ?? 0)),
            Manifest = reader.Bytes(3),
        };
        return reader.IsAtEnd ? frame : null;
    }

    private static AkkaFrame? ParseControl(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var (command, handshake) = (reader.Varint(1), reader.Bytes(2));
        if (!reader.IsAtEnd || (command == CommandAssociate) == handshake.IsEmpty)
            return null;
        return command switch
        {
            CommandAssociate => ParseHandshake(handshake),
            CommandDisassociate or CommandShuttingDown => new AkkaFrame { Kind = AkkaFrameKind.Disassociate },
            CommandHeartbeat => new AkkaFrame { Kind = AkkaFrameKind.Heartbeat },
            CommandQuarantined => new AkkaFrame { Kind = AkkaFrameKind.Quarantined },
            _ => null,
        };
    }

    private static AkkaFrame? ParseHandshake(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var origin = reader.TryBytes(1, out var address) ? ParseAddress(address) : null;
        // The uid is self-declared, so it is ignored.
        reader.Fixed64(2);
        return reader.IsAtEnd && origin is not null ? new AkkaFrame { Kind = AkkaFrameKind.Associate, Origin = origin } : null;
    }

    private static Address? ParseAddress(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var (system, host, port, protocol) = (Name(reader.Bytes(1)), Name(reader.Bytes(2)), reader.Varint(3) ?? 0, Name(reader.Bytes(4)));
        return reader.IsAtEnd && system is not null && host is not null && port <= ushort.MaxValue && protocol is not null
            ? new Address(protocol, system, host, (int)port)
            : null;
    }

    private static string? Name(ReadOnlyMemory<byte> bytes) => bytes.Length <= MaxName ? Encoding.UTF8.GetString(bytes.Span) : null;

    private static AkkaFrame? ParsePayload(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var acknowledges = reader.TryBytes(1, out var acknowledgement);
        var frame = reader.TryBytes(2, out var envelope) ? ParseEnvelope(envelope)
            : acknowledges ? new AkkaFrame { Kind = AkkaFrameKind.Acknowledgement }
            : null;
        if (!reader.IsAtEnd || frame is not { } parsed)
            return null;
        return acknowledges && !IsIdleAcknowledgement(acknowledgement) ? parsed with { IsSystem = true } : parsed;
    }

    // Whether this is an acknowledgement of no message. A peer that has received no system message sends one after a reconnect, alone or
    // with a message.
    private static bool IsIdleAcknowledgement(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        return reader.Fixed64(1) == NoSequence && reader.IsAtEnd;
    }

    private static AkkaFrame? ParseEnvelope(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtobufReader(bytes);
        var (recipient, message, sender, sequence) = (reader.Bytes(1), reader.Bytes(2), reader.Bytes(4), reader.Fixed64(5));
        return reader.IsAtEnd && TryParseSerialized(message) is { } frame && TryPath(recipient, out var to) && TryPath(sender, out var from)
            ? frame with { Recipient = to, Sender = from, IsSystem = sequence != NoSequence }
            : null;
    }

    /// <summary>Reads the path of an actor reference. An absent reference has an empty path.</summary>
    private static bool TryPath(ReadOnlyMemory<byte> actor, out ReadOnlyMemory<byte> path)
    {
        var reader = new ProtobufReader(actor);
        path = reader.Bytes(1);
        return reader.IsAtEnd;
    }
}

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

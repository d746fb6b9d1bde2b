using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Text;
using Akka.Actor;
using Google.Protobuf;
using HotStuff.Consensus;
using static Google.Protobuf.WireFormat;

namespace HotStuff.Network;

/// <summary>
/// Encodes the frames that <see cref="AkkaFrame"/> parses: control frames, and the head and tail around a message to the actor at
/// <paramref name="path"/>.
/// </summary>
internal sealed class AkkaFrameWriter(string path)
{
    public static readonly ByteString Heartbeat = ByteString.CopyFrom(Bytes(2, Number(1, AkkaFrame.CommandHeartbeat)));

    // Akka.Remote's marker for unsequenced messages.
    private static readonly byte[] NoSequence = Fixed64(5, -1);

    private static readonly FrozenDictionary<string, byte[]> Tails =
        Manifests.WithAnnounced.ToFrozenDictionary(manifest => manifest, Tail, StringComparer.Ordinal);

    private readonly byte[] _recipient = Bytes(1, Text(1, path));

    public int MaxHeadSize => _recipient.Length + (4 * (1 + Varint.MaxSize));

    /// <summary>Encodes a handshake. The origin has no "akka." prefix; the uid identifies this run.</summary>
    public static ByteString Associate(Address origin, int uid)
    {
        var port = origin.Port!.Value;
        byte[] address = [.. Text(1, origin.System), .. Text(2, origin.Host), .. Number(3, port), .. Text(4, origin.Protocol)];
        byte[] handshake = [.. Bytes(1, address), .. Fixed64(2, uid)];
        return ByteString.CopyFrom(Bytes(2, [.. Number(1, AkkaFrame.CommandAssociate), .. Bytes(2, handshake)]));
    }

    public static ReadOnlySpan<byte> TailOf(string manifest) => Tails[manifest];

    /// <summary>Writes the head for a message of <paramref name="size"/> bytes; returns the head's length.</summary>
    public int WriteHead(Span<byte> destination, string manifest, int size) => WriteHead(destination, size, Tails[manifest]);

    /// <summary>Encodes a whole frame, with any manifest.</summary>
    public ByteString Message(string manifest, ReadOnlySpan<byte> payload)
    {
        Span<byte> head = stackalloc byte[MaxHeadSize];
        var tail = Tail(manifest);
        return UnsafeByteOperations.UnsafeWrap((byte[])[.. head[..WriteHead(head, payload.Length, tail)], .. payload, .. tail]);
    }

    private static byte[] Tail(string manifest) => [.. Number(2, WireSerializer.WireIdentifier), .. Text(3, manifest), .. NoSequence];

    private int WriteHead(Span<byte> destination, int size, byte[] tail)
    {
        var message = 1 + Varint.SizeOf(size) + size + tail.Length - NoSequence.Length;
        var envelope = _recipient.Length + 1 + Varint.SizeOf(message) + message + NoSequence.Length;
        var container = 1 + Varint.SizeOf(envelope) + envelope;

        var position = WriteTag(destination, 0, 1, container);
        position = WriteTag(destination, position, 2, envelope);
        _recipient.CopyTo(destination[position..]);
        position = WriteTag(destination, position + _recipient.Length, 2, message);
        return WriteTag(destination, position, 1, size);
    }

    /// <summary>Writes a field's tag, then its length or number; returns the position after them.</summary>
    private static int WriteTag(Span<byte> destination, int position, int field, int number, WireType type = WireType.LengthDelimited)
    {
        destination[position++] = (byte)MakeTag(field, type);
        return position + Varint.Write(destination[position..], number);
    }

    private static byte[] Number(int field, int number, WireType type = WireType.Varint)
    {
        var bytes = new byte[1 + Varint.MaxSize];
        return bytes[..WriteTag(bytes, 0, field, number, type)];
    }

    private static byte[] Fixed64(int field, long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        return [(byte)MakeTag(field, WireType.Fixed64), .. bytes];
    }

    private static byte[] Bytes(int field, byte[] content) => [.. Number(field, content.Length, WireType.LengthDelimited), .. content];

    private static byte[] Text(int field, string text) => Bytes(field, Encoding.UTF8.GetBytes(text));
}

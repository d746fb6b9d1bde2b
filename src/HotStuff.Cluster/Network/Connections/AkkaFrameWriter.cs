using System.Buffers.Binary;
using System.Text;
using Akka.Actor;
using Google.Protobuf;
using HotStuff.Consensus;
using static Google.Protobuf.WireFormat;

namespace HotStuff.Network;

/// <summary>Encodes the frames that <see cref="AkkaFrame"/> parses. Messages are for the actor at <paramref name="path"/>.</summary>
internal sealed class AkkaFrameWriter(string path)
{
    public static readonly ByteString Heartbeat = ByteString.CopyFrom(Bytes(2, Number(1, AkkaFrame.CommandHeartbeat)));

    // Akka.Remote's marker for unsequenced messages.
    private static readonly byte[] NoSequence = Fixed64(5, -1);

    private static readonly byte[] Serializer = Number(2, WireSerializer.WireIdentifier);

    private readonly byte[] _recipient = Bytes(1, Text(1, path));

    /// <summary>Encodes a handshake. The origin has no "akka." prefix; the uid identifies this run.</summary>
    public static ByteString Associate(Address origin, int uid)
    {
        var port = origin.Port!.Value;
        byte[] address = [.. Text(1, origin.System), .. Text(2, origin.Host), .. Number(3, port), .. Text(4, origin.Protocol)];
        byte[] handshake = [.. Bytes(1, address), .. Fixed64(2, uid)];
        return ByteString.CopyFrom(Bytes(2, [.. Number(1, AkkaFrame.CommandAssociate), .. Bytes(2, handshake)]));
    }

    /// <summary>Encodes a message with one allocation. The manifest must be ASCII.</summary>
    public ByteString Message(string manifest, ReadOnlySpan<byte> payload)
    {
        var message = SizeOf(payload.Length) + Serializer.Length + SizeOf(manifest.Length);
        var envelope = _recipient.Length + SizeOf(message) + NoSequence.Length;
        var frame = GC.AllocateUninitializedArray<byte>(SizeOf(SizeOf(envelope)));
        var at = Write(frame, WriteTag(frame, WriteTag(frame, 0, 1, SizeOf(envelope)), 2, envelope), _recipient);
        at = Write(frame, WriteTag(frame, WriteTag(frame, at, 2, message), 1, payload.Length), payload);
        at = WriteTag(frame, Write(frame, at, Serializer), 3, manifest.Length);
        Write(frame, at + Encoding.ASCII.GetBytes(manifest, frame.AsSpan(at)), NoSequence);
        return UnsafeByteOperations.UnsafeWrap(frame);
    }

    private static int SizeOf(int content) => 1 + Varint.SizeOf(content) + content;

    private static int Write(Span<byte> destination, int position, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(destination[position..]);
        return position + bytes.Length;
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

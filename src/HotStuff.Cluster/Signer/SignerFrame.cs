using System.Buffers.Binary;
using HotStuff.Consensus;
using HotStuff.Transport;

namespace HotStuff.Signer;

/// <summary>Frame types of the signer protocol. Each summary names the sender.</summary>
internal enum SignerFrameKind : byte
{
    /// <summary>Signer: the first frame. <see cref="SignerGreeting"/>.</summary>
    Greeting = 1,

    /// <summary>Signer: it is already serving another node, and closes this connection.</summary>
    Busy = 2,

    /// <summary>Node: requests an identity signature. Content: key fingerprint (8 bytes), statement.</summary>
    Sign = 3,

    /// <summary>Node: requests a signature share, with the same content.</summary>
    SignShare = 4,

    /// <summary>
    /// Node: looks up keys. Content: key fingerprint (8 bytes), then, if these keys replace others, the last epoch of the replaced keys (8
    /// bytes, big-endian).
    /// </summary>
    Find = 5,

    /// <summary>Signer: a signature, or empty after a successful lookup.</summary>
    Done = 6,

    /// <summary>Signer: a <see cref="SigningRefusal"/> (1 byte).</summary>
    Refused = 7,

    /// <summary>
    /// Signer: it cannot use its PKCS#11 token at the moment, and closes this connection. If it has next keys, the content is its
    /// <see cref="SignerGreeting"/>, and the node may first send one <see cref="Find"/>, to say that their epoch has begun.
    /// </summary>
    HsmUnavailable = 8,
}

/// <summary>A signer protocol frame: remaining length (2 bytes, big-endian), kind (1), request id (4; 0 if none), content.</summary>
/// <remarks>The content is valid until the next frame is read.</remarks>
internal readonly record struct SignerFrame(SignerFrameKind Kind, uint Id, ReadOnlyMemory<byte> Content)
{
    /// <summary>Maximum content length. Statements have a few hundred bytes.</summary>
    public const int MaxContent = 2048;

    public const int HeaderSize = 2 + 1 + 4;

    public static byte[] Encode(Epoch? epoch)
    {
        if (epoch is not { } given)
            return [];
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, given.Number);
        return bytes;
    }

    public static Epoch? DecodeEpoch(ReadOnlySpan<byte> bytes) =>
        bytes.Length == sizeof(long) && BinaryPrimitives.ReadInt64BigEndian(bytes) is >= 0 and var number ? new Epoch(number) : null;

    /// <summary>Writes a frame and returns its length. The destination must be large enough.</summary>
    public static int Write(Span<byte> destination, SignerFrameKind kind, uint id, ReadOnlySpan<byte> content)
    {
        var length = HeaderSize + content.Length;
        BinaryPrimitives.WriteUInt16BigEndian(destination, (ushort)(length - 2));
        destination[2] = (byte)kind;
        BinaryPrimitives.WriteUInt32BigEndian(destination[3..], id);
        content.CopyTo(destination[HeaderSize..]);
        return length;
    }
}

/// <summary>Reads untrusted frames.</summary>
internal sealed class SignerFrameReader(Stream stream)
{
    private const int KindAndId = SignerFrame.HeaderSize - sizeof(ushort);

    private readonly FrameReader _frames = new(new LengthPrefix(sizeof(ushort), KindAndId, KindAndId + SignerFrame.MaxContent));

    /// <summary>Whether the next read returns without blocking.</summary>
    public bool HasNext => _frames.HasNext;

    /// <summary>Blocks for a frame; null at the end of the stream or on an invalid length.</summary>
    /// <exception cref="IOException">The connection has closed.</exception>
    public SignerFrame? Read()
    {
        while (!HasNext && stream.Read(_frames.Free.Span) is > 0 and var read)
            _frames.Advance(read);
        return _frames.TryRead(out var frame)
            ? new SignerFrame((SignerFrameKind)frame.Span[0], BinaryPrimitives.ReadUInt32BigEndian(frame.Span[1..]), frame[KindAndId..])
            : null;
    }
}

/// <summary>Buffers outgoing frames, and silently drops them after a disconnect. Thread-safe.</summary>
internal sealed class SignerFrameWriter(Stream stream)
{
    private readonly Lock _lock = new();
    private readonly byte[] _buffer = new byte[32 * 1024];
    private int _length;

    /// <summary>Buffers a frame with at most <see cref="SignerFrame.MaxContent"/> content bytes.</summary>
    public void Add(SignerFrameKind kind, uint id, ReadOnlySpan<byte> content)
    {
        lock (_lock)
        {
            if (_buffer.Length - _length < SignerFrame.HeaderSize + SignerFrame.MaxContent)
                Send();
            _length += SignerFrame.Write(_buffer.AsSpan(_length), kind, id, content);
        }
    }

    public void Flush()
    {
        lock (_lock)
            Send();
    }

    private void Send()
    {
        try
        {
            if (_length > 0)
                stream.Write(_buffer, 0, _length);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // A frame may be partly sent. Closing the stream notifies the reader.
            stream.Dispose();
        }

        _length = 0;
    }
}

using System.Buffers;
using Google.Protobuf;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.ClientProtocol;

/// <summary>Signatures bound to one client connection. Each side signs the other's random nonce, which prevents replay elsewhere.</summary>
internal static class ConnectionStatements
{
    public const int NonceSize = 16;

    private const int MaxTag = 1 + 32;

    /// <summary>The nonce of a pushed page. Replaying one is harmless, because it states a fact about committed blocks.</summary>
    public static ByteString AnyConnection { get; } = ByteString.CopyFrom(new byte[NonceSize]);

    public static ByteString NewNonce(HostRuntime runtime) => UnsafeByteOperations.UnsafeWrap(runtime.RandomBytes(NonceSize));

    /// <summary>Bytes signed with the session key to open a session.</summary>
    public static byte[] OpenSession(ChainId chain, ReplicaId replica, ClientId client, ByteString nonce)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + Digest.Size + 4 + ClientId.Size + NonceSize];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/open-session/1"u8);
        writer.Digest(chain.Hash);
        writer.Int32(replica.Index);
        writer.UInt128(client.Value);
        writer.Bytes(nonce.Span);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>Bytes that a reader of backups signs. They name the replica, so that it cannot use the signature at another one.</summary>
    public static byte[] ReadBackup(ChainId chain, ReplicaId replica, ByteString nonce)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + Digest.Size + 4 + NonceSize];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/read-backup/1"u8);
        writer.Digest(chain.Hash);
        writer.Int32(replica.Index);
        writer.Bytes(nonce.Span);
        return buffer[..writer.Length].ToArray();
    }

    /// <summary>
    /// Names a linearizable query in its signed response. Requests are not signed, so without this digest an attacker on the network could
    /// alter the request, or obtain the response in advance.
    /// </summary>
    public static ByteString LatestQuery(Epoch epoch, ClientId client, ByteString nonce, ByteString query)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + 8 + ClientId.Size + NonceSize + Digest.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/latest-query/1"u8);
        writer.Int64(epoch.Number);
        writer.UInt128(client.Value);
        writer.Bytes(nonce.Span);
        writer.Digest(Digest.Of(query.Span));
        return WireValues.ToWire(Digest.Of(buffer[..writer.Length]));
    }

    public static Signed Sign(IReplicaSigner signer, ChainId chain, ByteString nonce, FrameType type, IMessage message)
    {
        var bytes = message.ToByteArray();
        return new Signed
        {
            Type = (uint)type,
            Message = UnsafeByteOperations.UnsafeWrap(bytes),
            Signature = UnsafeByteOperations.UnsafeWrap(signer.Sign(Answer(chain, signer.Replica, nonce, (uint)type, bytes)).Bytes),
        };
    }

    /// <summary>Unwraps a message; false if its signature is invalid for this connection.</summary>
    public static bool TryOpen(
        Signed signed,
        IIdentityKeys keys,
        ChainId chain,
        ReplicaId replica,
        ByteString nonce,
        out FrameType type,
        out ReadOnlySequence<byte> message)
    {
        type = signed.Type <= byte.MaxValue ? (FrameType)signed.Type : default;
        message = new ReadOnlySequence<byte>(signed.Message.Memory);
        return keys.Verify(
            replica, Answer(chain, replica, nonce, signed.Type, signed.Message.Span), new Signature(signed.Signature.Memory));
    }

    /// <summary>Bytes that the signature or the HMAC of a <see cref="Signed"/> covers.</summary>
    public static byte[] Answer(ChainId chain, ReplicaId replica, ByteString nonce, uint type, ReadOnlySpan<byte> message)
    {
        Span<byte> buffer = stackalloc byte[MaxTag + Digest.Size + 4 + NonceSize + 4 + Digest.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/answer/1"u8);
        writer.Digest(chain.Hash);
        writer.Int32(replica.Index);
        writer.Bytes(nonce.Span);
        writer.Int32((int)type);
        writer.Digest(Digest.Of(message));
        return buffer[..writer.Length].ToArray();
    }
}

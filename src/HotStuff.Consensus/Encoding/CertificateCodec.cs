namespace HotStuff.Consensus;

/// <summary>Standalone encoding of a <see cref="QuorumCertificate"/>.</summary>
/// <remarks>
/// Big-endian: tag "hotstuff/certificate/1", epoch (8), view (8), block (32), phase (1), signature length (2), signature.
/// </remarks>
internal static class CertificateCodec
{
    private const int FixedSize = 1 + 22 + 8 + 8 + Digest.Size + 1 + 2;

    private static ReadOnlySpan<byte> Tag => "hotstuff/certificate/1"u8;

    /// <summary>Encodes a certificate.</summary>
    public static byte[] Encode(QuorumCertificate certificate)
    {
        var statement = certificate.Statement;
        var signature = certificate.Signature.Bytes.Span;
        var encoded = new byte[FixedSize + signature.Length];
        var writer = new CanonicalWriter(encoded);
        writer.Tag(Tag);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.View.Number);
        writer.Digest(statement.Block.Hash);
        writer.Byte((byte)statement.Phase);
        writer.UInt16(checked((ushort)signature.Length));
        writer.Bytes(signature);
        return encoded;
    }

    /// <summary>Consumes an unverified certificate from untrusted bytes; null if malformed.</summary>
    public static QuorumCertificate? TryRead(ref ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        if (!reader.Take(reader.Byte()).SequenceEqual(Tag))
            return null;
        var statement = new VoteStatement(
            new Epoch(reader.Int64()), new View(reader.Int64()), new BlockId(reader.Digest()), (Phase)reader.Byte());
        var length = reader.UInt16();
        var start = reader.Position;
        reader.Take(length);
        if (reader.Failed || length > Signature.MaxSize || statement.Phase > Phase.Commit)
            return null;
        var signature = new Signature(encoded.Slice(start, length));
        encoded = encoded[reader.Position..];
        return new QuorumCertificate(statement, signature);
    }
}

namespace HotStuff.Consensus;

/// <summary>Disk and wire encoding of a <see cref="Handover"/>.</summary>
/// <remarks>
/// Big-endian: tag "hotstuff/handover", version (1 byte, 1), epoch (8), height (8), closing block (32), opening block (32), signature
/// length (2), signature, encoded change. The change's digest is recomputed, so it always matches.
/// </remarks>
internal static class HandoverCodec
{
    private const byte Version = 1;

    private static ReadOnlySpan<byte> Tag => "hotstuff/handover"u8;

    /// <summary>Encodes a handover.</summary>
    public static byte[] Encode(Handover handover)
    {
        var (statement, signature) = (handover.End.Statement, handover.End.Signature.Bytes);
        var buffer = new byte[1 + Tag.Length + 1 + 8 + 8 + (2 * Digest.Size) + 2 + signature.Length + handover.Change.Encoded.Length];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Byte(Version);
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.Height.Number);
        writer.Digest(statement.Closing.Hash);
        writer.Digest(statement.Opening.Hash);
        writer.UInt16(checked((ushort)signature.Length));
        writer.Bytes(signature.Span);
        writer.Bytes(handover.Change.Encoded.Span);
        return buffer;
    }

    /// <summary>Decodes untrusted bytes without verifying; null if they are malformed.</summary>
    public static Handover? TryDecode(ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        if (!reader.Take(reader.Byte()).SequenceEqual(Tag) || reader.Byte() != Version)
            return null;
        var (epoch, height) = (new Epoch(reader.Int64()), new Height(reader.Int64()));
        var (closing, opening) = (new BlockId(reader.Digest()), new BlockId(reader.Digest()));
        var length = reader.UInt16();
        var start = reader.Position;
        reader.Take(length);
        if (reader.Failed || length > Signature.MaxSize || epoch.Number < 0)
            return null;
        var rest = encoded[reader.Position..];
        if (CommandBatch.TryRead(ref rest, int.MaxValue) is not { } change || !rest.IsEmpty || !EpochChange.IsChange(change))
            return null;
        // No signature covers a client's proof, so any sender could add one. It is dropped, because a stored handover may have one.
        if (change.IsSigned)
            change = CommandBatch.Create(change.Client, change.FirstSequence, [.. change]);
        var statement = new EndStatement(epoch, height, closing, opening, change.BodyDigest);
        return new Handover(new EndCertificate(statement, new Signature(encoded.Slice(start, length))), change);
    }
}

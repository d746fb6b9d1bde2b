using System.Buffers.Binary;

namespace HotStuff.Consensus;

/// <summary>
/// The members' decision to continue a chain from a restored block (docs/internals/recovery-and-epochs.md, "Salvage"). It is part of the
/// change that ends the epoch. No replica acts on it, because the members sign that end themselves.
/// </summary>
/// <param name="Number">Identifies the new history to clients.</param>
/// <param name="From">The QC of the last block that is kept.</param>
/// <remarks>
/// Encoded before the configuration in the change: tag "hotstuff/restore/2", number (8, big-endian), count of restores (2), their
/// ascending nonces (8 each), certificate (<see cref="CertificateCodec"/>). In stored salvages, the tag ends in 1 if they name no restore,
/// and begins with "hotstuff/salvage/" if they are not exact.
/// </remarks>
internal sealed record Salvage(long Number, QuorumCertificate From)
{
    private const int Header = 1 + 18 + 8;

    /// <summary>False only for a stored salvage that let the replicas keep later blocks than <see cref="From"/>.</summary>
    internal bool IsExact { get; init; } = true;

    internal RestoreList Restores { get; init; } = RestoreList.Empty;

    private static ReadOnlySpan<byte> ExactTag => "hotstuff/restore/"u8;

    private static ReadOnlySpan<byte> Tag => "hotstuff/salvage/"u8;

    /// <summary>The decision for these restores. Its number is derived from them, so a drafter cannot repeat an earlier one.</summary>
    public static Salvage Of(QuorumCertificate from, RestoreList restores)
    {
        // The number is above every view, and exact as a double.
        var random = BinaryPrimitives.ReadUInt64BigEndian(Digest.Of(restores.Encode()).ToArray()) >> 12;
        return new Salvage((1L << 52) + (long)random, from) { Restores = restores };
    }

    /// <summary>Encodes the decision.</summary>
    public byte[] Encode()
    {
        var encoded = new byte[Header];
        var writer = new CanonicalWriter(encoded);
        writer.Tag((byte[])[.. IsExact ? ExactTag : Tag, (byte)(Restores.All.IsEmpty ? '1' : '2')]);
        writer.Int64(Number);
        return [.. encoded, .. Restores.Encode(), .. CertificateCodec.Encode(From)];
    }

    /// <summary>Whether it gives up a certified block of this view. A stored salvage has blocks of its own, from its number on.</summary>
    internal bool GivesUp(View view) => view > From.View && view.Number < Number;

    /// <summary>Consumes an unverified decision from untrusted bytes; null if absent.</summary>
    public static Salvage? TryRead(ref ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        if (reader.Take(reader.Byte()) is not [.. var tag, ((byte)'1' or (byte)'2') and var version])
            return null;
        var isExact = tag.SequenceEqual(ExactTag);
        if (!isExact && !tag.SequenceEqual(Tag))
            return null;
        var number = reader.Int64();
        if ((version == '1' ? RestoreList.Empty : RestoreList.TryRead(ref reader)) is not { } restores || reader.Failed)
            return null;
        var rest = encoded[reader.Position..];
        if (CertificateCodec.TryRead(ref rest) is not { } from)
            return null;
        encoded = rest;
        return new Salvage(number, from) { IsExact = isExact, Restores = restores };
    }
}

using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>File with a snapshot's manifest and optional certificate.</summary>
/// <remarks>
/// Big-endian: tag "hotstuff/snapshot-head", version (1 byte, 1), chain (32), manifest length (4), manifest, certificate (presence byte;
/// epoch 8, height 8, block 32, snapshot 32, signature length 2, signature), SHA-256 of everything before (32). Later versions must not
/// move tag, version or checksum.
/// </remarks>
internal static class SnapshotHead
{
    private const byte Version = 1;
    private const int Statement = 8 + 8 + Digest.Size + Digest.Size;

    private static ReadOnlySpan<byte> Tag => "hotstuff/snapshot-head"u8;

    public static long MaxSize => 1024 + Signature.MaxSize + SnapshotManifest.MaxStoredBytes;

    public static byte[] Encode(ChainId chain, StoredSnapshot snapshot)
    {
        var manifest = snapshot.Manifest.Encode();
        var certificate = snapshot.Certificate;
        var buffer = new byte[
            1 + Tag.Length + 1 + Digest.Size + 4 + manifest.Length + 1 + Statement + 2
            + (certificate?.Signature.Bytes.Length ?? 0) + Digest.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Byte(Version);
        writer.Digest(chain.Hash);
        writer.Int32(manifest.Length);
        writer.Bytes(manifest);
        if (writer.Presence(certificate is not null))
        {
            writer.Write(certificate!.Statement);
            writer.Write(certificate.Signature);
        }

        return writer.Seal(buffer);
    }

    /// <summary>Returns null if corrupt or of another chain.</summary>
    /// <exception cref="StoreException">A newer program wrote it.</exception>
    public static StoredSnapshot? TryDecode(ChainId chain, ReadOnlySpan<byte> encoded, string file)
    {
        if (!RecordFields.IsSealed(encoded))
            return null;
        var reader = new CanonicalReader(encoded[..^Digest.Size]);
        if (!reader.HasTag(Tag))
            return null;
        if (reader.Byte() is var version and > Version)
            throw new StoreException(
                $"The snapshot {file} has version {version}, this program reads up to {Version}: start the newer program that wrote it.");
        if (new ChainId(reader.Digest()) != chain || SnapshotManifest.TryDecode(reader.Take(reader.Int32())) is not { } manifest)
            return null;
        var certificate = reader.Byte() == 1 ? new CheckpointCertificate(reader.ReadCheckpoint(), reader.ReadSignature()) : null;
        return reader.AtEnd && (certificate is null || certificate.Statement.Snapshot == manifest.Digest)
            ? new StoredSnapshot(manifest, certificate)
            : null;
    }
}

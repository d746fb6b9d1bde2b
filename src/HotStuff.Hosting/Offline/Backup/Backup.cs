using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// A backup file (docs/internals/state-storage.md). The constructor verifies the epochs, the certificates and the blocks. The state is
/// verified while it is read. All failures are <see cref="StoreException"/>s.
/// </summary>
internal sealed class Backup : RestorableChain
{
    public const string FileType = "backup";

    /// <summary>The version of a backup that has checksums of blocks.</summary>
    public const int ChecksumsVersion = 2;

    /// <summary>The version of a backup that has <see cref="LostRevocations"/>.</summary>
    public const int RevocationsVersion = 3;

    private readonly BackupReader _reader;

    public Backup(Stream stream, string name, Genesis genesis, WorkProgress? progress = null)
        : this(new BackupReader(stream, name, genesis, progress ?? WorkProgress.None))
    {
        if (WhyNotIn(EpochChain.TrustedBy(genesis)) is { } problem)
            throw new StoreException($"{name} does not fit the epochs in the genesis file: {problem}");
    }

    private Backup(BackupReader reader)
        : base(reader.Epochs, reader.Snapshot, reader.Certificate, reader.Runs) => (_reader, Checksums) = (reader, reader);

    public long Length => _reader.Length;

    /// <summary>How many later revocations the copies had from which it was combined. A salvage must repeat them.</summary>
    public int LostRevocations => _reader.LostRevocations;

    /// <summary>Whether a block ends the latest epoch. Replicas may then have signed in an epoch that the backup does not know.</summary>
    public static bool IsClosing(Block block, EpochChain epochs) => block.Epoch == epochs.Latest.Epoch && EpochChange.In(block) is not null;

    public static SnapshotManifest? ManifestOf(CheckpointStatement checkpoint, ReadOnlyMemory<byte> encoded) =>
        Digest.Of(encoded.Span) == checkpoint.Snapshot ? SnapshotManifest.TryDecode(encoded.Span) : null;

    /// <summary>Writes the records that come before the blocks.</summary>
    public static void Begin(
        RecordFile file, EpochChain epochs, CheckpointCertificate? checkpoint, SnapshotManifest? manifest, QuorumCertificate last)
    {
        file.Begin(epochs.Latest.ChainId);
        foreach (var handover in epochs.Since(Epoch.Genesis))
            file.Append(RecordKind.Handover, HandoverCodec.Encode(handover));
        if (checkpoint is not null)
        {
            file.Append(RecordKind.Checkpoint, ArchiveProofs.Encode(checkpoint));
            file.Append(RecordKind.Manifest, manifest!.Encoded.Span);
        }

        file.Append(RecordKind.Certificate, CertificateCodec.Encode(last));
    }

    /// <summary>Appends a page of checksums. The pages follow the blocks, in ascending order.</summary>
    public static void Append(RecordFile file, ChecksumPage page)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        new CanonicalWriter(number).Int64(page.Number);
        file.RaiseVersion(ChecksumsVersion);
        file.Append(RecordKind.Checksums, [.. number, .. page.Encoded]);
    }

    public static void Write(RestorableChain history, Stream destination, WorkProgress progress, int lostRevocations = 0)
    {
        var file = new RecordFile(destination, "the backup", FileType);
        Begin(file, history.Epochs, history.Checkpoint, history.Snapshot?.Manifest, history.Certificate);
        var bytes = 0L;
        foreach (var block in history.ReadNewestFirst())
            Copy(RecordKind.Block, block.Encoded.Span);
        foreach (var page in history.ReadChecksums())
            Append(file, page);
        if (lostRevocations > 0)
        {
            Span<byte> count = stackalloc byte[sizeof(int)];
            new CanonicalWriter(count).Int32(lostRevocations);
            file.RaiseVersion(RevocationsVersion);
            file.Append(RecordKind.LostRevocations, count);
        }

        foreach (var record in history.ReadState())
            Copy(record.Kind, record.Content.Span);
        file.Append(RecordKind.End, []);

        void Copy(RecordKind kind, ReadOnlySpan<byte> content)
        {
            file.Append(kind, content);
            progress.Bytes("written", bytes += content.Length);
        }
    }

    /// <summary>The whole file is verified once the enumeration ends.</summary>
    public override IEnumerable<FileRecord> ReadState() => _reader.ReadRest();
}

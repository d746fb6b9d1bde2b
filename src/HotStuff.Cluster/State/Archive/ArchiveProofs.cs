using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Decodes and verifies the untrusted parts of backups and archives, from the genesis file on. Null means invalid.</summary>
internal sealed class ArchiveProofs(Genesis genesis, KnownEpochs? known = null)
{
    /// <summary>The most blocks that a commit rule looks at.</summary>
    public const int CommitDepth = 3;

    private const int StatementBytes = 8 + 8 + (2 * Digest.Size);

    private readonly ProtocolLimits _limits = genesis.Limits.Largest;

    public KnownEpochs Epochs { get; } = known ?? new(genesis.Trusting([]), []);

    public ChainHistory History => Epochs.Chain.History;

    /// <summary>Big-endian: epoch (8), height (8), block (32), manifest digest (32), signature.</summary>
    public static byte[] Encode(CheckpointCertificate certificate)
    {
        var encoded = new byte[StatementBytes + certificate.Signature.Bytes.Length];
        var writer = new CanonicalWriter(encoded);
        writer.Int64(certificate.Statement.Epoch.Number);
        writer.Int64(certificate.Height.Number);
        writer.Digest(certificate.Statement.Block.Hash);
        writer.Digest(certificate.Statement.Snapshot);
        writer.Bytes(certificate.Signature.Bytes.Span);
        return encoded;
    }

    /// <summary>The newest block that a QC commits. <paramref name="branch"/> ends with the certified block, oldest first.</summary>
    public static Block? CommittedBy(QuorumCertificate certificate, IEnumerable<Block> branch, EpochChain epochs)
    {
        BlockTree? tree = null;
        foreach (var block in branch.TakeLast(CommitDepth).Where(block => block.Epoch == certificate.Statement.Epoch))
        {
            if (tree?.ParentOf(block) is null)
                tree = new BlockTree(block);
            else
                tree.Add(block, committedByJustify: null);
        }

        return tree is not null && epochs.Find(certificate.Statement.Epoch) is { } epoch
            ? ProtocolRules.Create(epoch.Protocol)!.CommitAfter(certificate, tree)
            : null;
    }

    /// <summary>Only decodes. A block is verified by its id.</summary>
    public Block? DecodeBlock(ReadOnlyMemory<byte> encoded) => Block.TryDecode(genesis.ChainId, _limits, encoded);

    /// <summary>Adds the next epoch.</summary>
    public Handover? Follow(ReadOnlyMemory<byte> encoded) =>
        HandoverCodec.TryDecode(encoded) is { } handover && Epochs.Follow(handover) ? handover : null;

    public QuorumCertificate? VerifyCertificate(ReadOnlyMemory<byte> encoded) =>
        CertificateCodec.TryRead(ref encoded) is { } certificate && encoded.IsEmpty && History.IsSigned(certificate) ? certificate : null;

    public CheckpointClaim? VerifyCheckpoint(ReadOnlyMemory<byte> encoded) =>
        DecodeCheckpoint(encoded) is { } offered ? CheckpointClaim.Of(History, offered) : null;

    public static Unverified<CheckpointCertificate>? DecodeCheckpoint(ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        var statement = new CheckpointStatement(
            new Epoch(reader.Int64()), new Height(reader.Int64()), new BlockId(reader.Digest()), reader.Digest());
        if (reader.Failed || reader.Remaining > Signature.MaxSize)
            return null;
        return new(new CheckpointCertificate(statement, new Signature(encoded[StatementBytes..])));
    }
}

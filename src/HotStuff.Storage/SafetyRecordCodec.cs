namespace HotStuff.Storage;

/// <summary>Canonical encoding of a <see cref="SafetyRecord"/>. Checksummed, because a corrupt record could cause equivocation.</summary>
/// <remarks>
/// Big-endian: tag "hotstuff/safety-record", version (1 byte, 2 or 3), chain (32), epoch (8), last vote (presence byte; statement, signer
/// 4, signature), last proposal (presence byte; statement), highest complaint (8), lock and highest QC (each statement, signature), highest
/// TC (presence byte; epoch 8, view 8, signature), floor (8; not in version 1), voted block (view 8, block 32, proposer 4, signature; only
/// in version 3, for the one-round protocol), SHA-256 of everything before (32).
/// A statement is epoch (8), view (8), block (32), phase (1). A signature is length (2) and bytes.
/// Later versions must not move tag, version or checksum.
/// </remarks>
internal static class SafetyRecordCodec
{
    private const byte WithoutVotedBlock = 2;
    private const byte Version = 3;
    private const int Header = 32 + 1 + Digest.Size;
    private const int Statement = 8 + 8 + Digest.Size + 1;
    private const int VotedBlock = 8 + Digest.Size + 4 + 2;

    private static ReadOnlySpan<byte> Tag => "hotstuff/safety-record"u8;

    /// <summary>Encodes a record of <paramref name="chain"/>.</summary>
    public static byte[] Encode(ChainId chain, SafetyRecord record)
    {
        var buffer = new byte[SizeBound(record)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Byte(record.LastVoted is null ? WithoutVotedBlock : Version);
        writer.Digest(chain.Hash);
        writer.Int64(record.Epoch.Number);
        if (writer.Presence(record.LastVote is not null))
        {
            writer.Write(record.LastVote!.Statement);
            writer.Int32(record.LastVote.Share.Signer.Index);
            writer.Write(record.LastVote.Share.Signature);
        }

        if (writer.Presence(record.LastProposal is not null))
            writer.Write(record.LastProposal!.Value);

        writer.Int64(record.HighestComplaint.Number);
        writer.Write(record.Lock.Statement);
        writer.Write(record.Lock.Signature);
        writer.Write(record.HighQc.Statement);
        writer.Write(record.HighQc.Signature);
        if (writer.Presence(record.HighTc is not null))
        {
            writer.Int64(record.HighTc!.Statement.Epoch.Number);
            writer.Int64(record.HighTc.Statement.View.Number);
            writer.Write(record.HighTc.Signature);
        }

        writer.Int64(record.Floor.Number);
        if (record.LastVoted is { } voted)
        {
            writer.Int64(voted.View.Number);
            writer.Digest(voted.Block.Hash);
            writer.Int32(voted.Proposer.Index);
            writer.Write(voted.Signature);
        }

        return writer.Seal(buffer);
    }

    /// <summary>Decodes a record. <paramref name="store"/> names the source in errors.</summary>
    /// <exception cref="StoreException">The record is damaged, has a newer version, or belongs to another chain.</exception>
    public static SafetyRecord Decode(ChainId chain, ReadOnlyMemory<byte> encoded, string store)
    {
        if (!RecordFields.IsSealed(encoded.Span))
            throw Damaged(store, "its checksum is wrong");

        var reader = new CanonicalReader(encoded.Span[..^Digest.Size]);
        if (!reader.HasTag(Tag))
            throw Damaged(store, "it is not a safety record");

        var version = reader.Byte();
        if (version > Version)
        {
            throw new StoreException(
                $"The safety record in {store} has version {version}, but this binary reads only versions up to {Version}: "
                + "use the newer binary that wrote it.");
        }

        var owner = new ChainId(reader.Digest());
        if (owner != chain)
            throw StoreErrors.WrongChain($"The safety record in {store}", owner, chain);

        return ReadBody(ref reader, version) is { } record && reader.AtEnd && version > 0
            ? record
            : throw Damaged(store, "its fields are malformed");
    }

    private static SafetyRecord? ReadBody(ref CanonicalReader reader, byte version)
    {
        var isWellFormed = true;
        var epoch = new Epoch(reader.Int64());
        var lastVote = IsPresent(reader.Byte())
            ? new Vote(Valid(reader.ReadVote()), new SignatureShare(new ReplicaId(reader.Int32()), Bounded(reader.ReadSignature())))
            : null;
        VoteStatement? lastProposal = IsPresent(reader.Byte()) ? Valid(reader.ReadVote()) : null;
        var highestComplaint = new View(reader.Int64());
        var locked = new QuorumCertificate(Valid(reader.ReadVote()), Bounded(reader.ReadSignature()));
        var highQc = new QuorumCertificate(Valid(reader.ReadVote()), Bounded(reader.ReadSignature()));
        var highTc = IsPresent(reader.Byte()) ? new TimeoutCertificate(reader.ReadComplaint(), Bounded(reader.ReadSignature())) : null;
        var floor = version > 1 ? new View(reader.Int64()) : View.Genesis;
        var voted = version > WithoutVotedBlock
            ? new VotedBlock(
                new View(reader.Int64()), new BlockId(reader.Digest()), new ReplicaId(reader.Int32()), Bounded(reader.ReadSignature()))
            : null;
        return isWellFormed
            ? new SafetyRecord(epoch, lastVote, lastProposal, highestComplaint, locked, highQc, highTc, floor) { LastVoted = voted }
            : null;

        bool IsPresent(byte presence) => Check(presence == 1, presence <= 1);

        VoteStatement Valid(VoteStatement statement) => Check(statement, statement.Phase <= Phase.Commit);

        Signature Bounded(Signature signature) => Check(signature, signature.Bytes.Length <= Signature.MaxSize);

        T Check<T>(T field, bool isValid)
        {
            isWellFormed &= isValid;
            return field;
        }
    }

    private static int SizeBound(SafetyRecord record) =>
        Header + (4 * sizeof(long)) + (4 * Statement) + 64 + Digest.Size
        + (record.LastVote?.Share.Signature.Bytes.Length ?? 0) + record.Lock.Signature.Bytes.Length
        + record.HighQc.Signature.Bytes.Length + (record.HighTc?.Signature.Bytes.Length ?? 0)
        + (record.LastVoted is { } voted ? VotedBlock + voted.Signature.Bytes.Length : 0);

    private static StoreException Damaged(string store, string how) => StoreErrors.Damaged($"The safety record in {store}", how);
}

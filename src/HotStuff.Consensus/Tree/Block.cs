using System.Collections.Immutable;
using System.Security.Cryptography;

namespace HotStuff.Consensus;

/// <summary>A block. It refers to the bytes of its batches as they arrived, without a copy.</summary>
/// <remarks>
/// Encoding, big-endian: version (1 byte, 1 to 3), epoch (8), view (8), height (8), time (8, Unix milliseconds; not in version 1), proposer
/// (4), exclusion count (1), exclusions (replica 4, until 8, failures 1), justify (epoch 8, view 8, block 32, phase 1, signature length 2,
/// signature), payload digest (32), payload length (4), payload. The header ends before the payload length. The payload digest is
/// <see cref="Payload.DigestOfBatches"/> in version 3, and <see cref="Payload.DigestOfBytes"/> before.
/// </remarks>
internal sealed class Block
{
    /// <summary>Maximum bytes excluding payload and time.</summary>
    public const int MaxOverhead = FixedHeader + (byte.MaxValue * ExclusionSize) + Signature.MaxSize + 4;

    internal const byte Untimed = 1;
    internal const byte Timed = 2;
    internal const byte WithBatchDigests = 3;

    private const int TimeSize = 8;
    private const int FixedHeader = 1 + 8 + 8 + 8 + 4 + 1 + (8 + 8 + 32 + 1 + 2) + Digest.Size;
    private const int ExclusionSize = 4 + 8 + 1;

    // The last millisecond of the year 9999.
    private const long MaxTime = 253_402_300_799_999;

    // Empty unless the block was decoded from one contiguous buffer.
    private readonly ReadOnlyMemory<byte> _whole;

    private Block(
        Epoch epoch,
        View view,
        Height height,
        DateTimeOffset? time,
        ReplicaId proposer,
        ImmutableArray<Exclusion> exclusions,
        QuorumCertificate justify,
        IReadOnlyList<CommandBatch> batches,
        BlockId id,
        ReadOnlyMemory<byte> head,
        ReadOnlyMemory<byte> whole)
    {
        Epoch = epoch;
        View = view;
        Height = height;
        Time = time;
        Proposer = proposer;
        Exclusions = exclusions;
        Justify = justify;
        Batches = batches;
        Id = id;
        Head = head;
        Size = head.Length + batches.Sum(batch => batch.Encoded.Length);
        _whole = whole;
    }

    /// <summary>Maximum bytes excluding the payload.</summary>
    public static int MaxOverheadOf(ProtocolLimits limits) => MaxOverhead + (limits.TimedBlocks ? TimeSize : 0);

    /// <summary>Proposal epoch.</summary>
    public Epoch Epoch { get; }

    /// <summary>Proposal view.</summary>
    public View View { get; }

    /// <summary>Its parent's height plus one.</summary>
    public Height Height { get; }

    /// <summary>Proposer's time in whole milliseconds, never before the parent's. Null on untimed chains.</summary>
    public DateTimeOffset? Time { get; }

    /// <summary>Proposing leader.</summary>
    public ReplicaId Proposer { get; }

    /// <summary>Excluded leaders, at most 255.</summary>
    public ImmutableArray<Exclusion> Exclusions { get; }

    /// <summary>The parent's certificate.</summary>
    public QuorumCertificate Justify { get; }

    /// <summary>Client batches, well-formed and within the limits.</summary>
    public IReadOnlyList<CommandBatch> Batches { get; }

    /// <summary>SHA-256 of tag, chain and header.</summary>
    public BlockId Id { get; }

    /// <summary>The whole encoding. Each call copies the batches, unless the block was decoded from one contiguous buffer.</summary>
    public ReadOnlyMemory<byte> Encoded => _whole.IsEmpty ? Payload.Join(Head.Span, Batches) : _whole;

    /// <summary>Bytes of the whole encoding.</summary>
    public int Size { get; }

    /// <summary>The encoding up to the payload.</summary>
    internal ReadOnlyMemory<byte> Head { get; }

    /// <summary>The parent's id.</summary>
    public BlockId Parent => Justify.Block;

    /// <summary>Whether the justify is a QC. Only the one-round protocol has another kind, made of statuses.</summary>
    internal bool CertifiesParent => Justify.Statement.Phase != Phase.Status;

    /// <summary>Number of commands.</summary>
    public int CommandCount => Batches.Sum(batch => batch.Count);

    /// <summary>Whether it orders no command.</summary>
    public bool IsEmpty => Batches.Count == 0;

    /// <summary>The block at height 0, without proposer or justification.</summary>
    public static Block Genesis(ChainId chain)
    {
        var nothing = new QuorumCertificate(new VoteStatement(Epoch.Genesis, View.Genesis, default, Phase.Generic), Signature.None);
        return Create(chain, Epoch.Genesis, View.Genesis, Height.Genesis, default, nothing, []);
    }

    /// <summary>The genesis QC, valid by definition.</summary>
    public static QuorumCertificate GenesisCertificate(ChainId chain) =>
        new(new VoteStatement(Epoch.Genesis, View.Genesis, Genesis(chain).Id, Phase.Generic), Signature.None);

    /// <summary>Whether it is an <see cref="Opening"/> block.</summary>
    public bool IsOpening => View == View.Genesis && Height > Height.Genesis;

    /// <summary>
    /// Derives the next epoch's first block, identical on all replicas and certified by <see cref="EndCertificate.Opening"/>. Its justify
    /// only names the parent, with view 0, because views restart each epoch.
    /// </summary>
    public static Block Opening(ChainId chain, Block closing)
    {
        var parent = new QuorumCertificate(new VoteStatement(closing.Epoch, View.Genesis, closing.Id, Phase.Generic), Signature.None);
        return Create(chain, closing.Epoch.Next, View.Genesis, closing.Height.Next, closing.Time, default, parent, [], []);
    }

    /// <summary>Creates an untimed block.</summary>
    public static Block Create(
        ChainId chain,
        Epoch epoch,
        View view,
        Height height,
        ReplicaId proposer,
        QuorumCertificate justify,
        IReadOnlyList<CommandBatch> batches,
        ImmutableArray<Exclusion> exclusions = default) =>
        Create(chain, epoch, view, height, null, proposer, justify, batches, exclusions.IsDefault ? [] : exclusions);

    /// <summary>Creates a block. Pass a time if and only if <see cref="ProtocolLimits.TimedBlocks"/> is set.</summary>
    public static Block Create(
        ChainId chain,
        Epoch epoch,
        View view,
        Height height,
        DateTimeOffset? time,
        ReplicaId proposer,
        QuorumCertificate justify,
        IReadOnlyList<CommandBatch> batches,
        ImmutableArray<Exclusion> exclusions) =>
        Create(chain, epoch, view, height, time, proposer, justify, batches, exclusions, batchDigests: false);

    /// <summary>Creates a block. With <paramref name="batchDigests"/> the block has version 3, which requires a time.</summary>
    internal static Block Create(
        ChainId chain,
        Epoch epoch,
        View view,
        Height height,
        DateTimeOffset? time,
        ReplicaId proposer,
        QuorumCertificate justify,
        IReadOnlyList<CommandBatch> batches,
        ImmutableArray<Exclusion> exclusions,
        bool batchDigests)
    {
        var version = time is null ? Untimed : batchDigests ? WithBatchDigests : Timed;
        var milliseconds = time?.ToUnixTimeMilliseconds();
        var signature = justify.Signature.Bytes.Span;
        var header = FixedHeader + (time is null ? 0 : TimeSize) + (exclusions.Length * ExclusionSize) + signature.Length;
        var head = new byte[header + 4];
        var writer = new CanonicalWriter(head);
        writer.Byte(version);
        writer.Int64(epoch.Number);
        writer.Int64(view.Number);
        writer.Int64(height.Number);
        if (milliseconds is { } known)
            writer.Int64(known);
        writer.Int32(proposer.Index);
        writer.Byte(checked((byte)exclusions.Length));
        foreach (var exclusion in exclusions)
        {
            writer.Int32(exclusion.Replica.Index);
            writer.Int64(exclusion.Until.Number);
            writer.Byte(exclusion.Failures);
        }

        writer.Int64(justify.Statement.Epoch.Number);
        writer.Int64(justify.Statement.View.Number);
        writer.Digest(justify.Statement.Block.Hash);
        writer.Byte((byte)justify.Statement.Phase);
        writer.UInt16((ushort)signature.Length);
        writer.Bytes(signature);
        writer.Digest(DigestOf(batches, version));
        writer.Int32(batches.Sum(batch => batch.Encoded.Length));

        var id = IdOf(chain, head.AsSpan(0, header));
        return new Block(epoch, view, height, TimeOf(milliseconds), proposer, exclusions, justify, batches, id, head, whole: default);
    }

    /// <summary>
    /// Decodes untrusted bytes; null if format, payload digest or limits are violated. The block retains <paramref name="encoded"/>, which
    /// must not change.
    /// </summary>
    public static Block? TryDecode(ChainId chain, ProtocolLimits limits, ReadOnlyMemory<byte> encoded) =>
        TryAssemble(chain, limits, encoded, separate: null);

    /// <summary>The same checks for an encoded <see cref="Head"/> and batches that arrived separately.</summary>
    internal static Block? TryAssemble(
        ChainId chain, ProtocolLimits limits, ReadOnlyMemory<byte> encoded, IReadOnlyList<CommandBatch>? separate)
    {
        var reader = new CanonicalReader(encoded.Span);
        var version = reader.Byte();
        var epoch = new Epoch(reader.Int64());
        var view = new View(reader.Int64());
        var height = new Height(reader.Int64());
        long? time = limits.TimedBlocks ? reader.Int64() : null;
        var proposer = new ReplicaId(reader.Int32());
        var exclusions = ReadExclusions(ref reader);
        var certified = new VoteStatement(
            new Epoch(reader.Int64()), new View(reader.Int64()), new BlockId(reader.Digest()), (Phase)reader.Byte());
        var signatureLength = reader.UInt16();
        var signatureStart = reader.Position;
        reader.Take(signatureLength);
        var payloadDigest = reader.Digest();
        var header = reader.Position;
        var payloadLength = reader.Int32();
        var payloadStart = reader.Position;
        reader.Take(separate is null ? payloadLength : 0);
        // An epoch's opening block has version 2 on all timed chains.
        var isOfChain = version == limits.Format.BlockVersion || (version == Timed && limits.TimedBlocks);
        if (!reader.AtEnd || !isOfChain || time is < 0 or > MaxTime
            || signatureLength > Signature.MaxSize || certified.Phase > Phase.Status
            || payloadLength > limits.MaxBlockBytes)
        {
            return null;
        }

        if (separate is not null && !Payload.IsValid(separate, payloadLength, limits))
            return null;
        var batches = separate ?? CommandBatch.TryReadAll(encoded[payloadStart..], limits);
        if (batches is null || DigestOf(batches, version) != payloadDigest)
            return null;

        var justify = new QuorumCertificate(certified, new Signature(encoded.Slice(signatureStart, signatureLength)));
        var id = IdOf(chain, encoded.Span[..header]);
        var whole = separate is null ? encoded : default;
        return new Block(epoch, view, height, TimeOf(time), proposer, exclusions, justify, batches, id, encoded[..payloadStart], whole);
    }

    /// <summary>Peeks at the epoch, which determines the limits. Arbitrary for malformed input.</summary>
    internal static Epoch EpochOf(ReadOnlySpan<byte> encoded)
    {
        var reader = new CanonicalReader(encoded);
        reader.Byte();
        return new Epoch(reader.Int64());
    }

    public override string ToString() => $"{Id} {View} {Height}";

    private static Digest DigestOf(IReadOnlyList<CommandBatch> batches, byte version) =>
        version == WithBatchDigests ? Payload.DigestOfBatches(batches) : Payload.DigestOfBytes(batches);

    private static DateTimeOffset? TimeOf(long? milliseconds) =>
        milliseconds is { } known ? DateTimeOffset.FromUnixTimeMilliseconds(known) : null;

    private static ImmutableArray<Exclusion> ReadExclusions(ref CanonicalReader reader)
    {
        var count = reader.Byte();
        if (count == 0)
            return [];
        var exclusions = ImmutableArray.CreateBuilder<Exclusion>(count);
        for (var i = 0; i < count; i++)
            exclusions.Add(new Exclusion(new ReplicaId(reader.Int32()), new View(reader.Int64()), reader.Byte()));
        return exclusions.MoveToImmutable();
    }

    internal static BlockId IdOf(ChainId chain, ReadOnlySpan<byte> header)
    {
        Span<byte> prefix = stackalloc byte[1 + 16 + Digest.Size];
        var writer = new CanonicalWriter(prefix);
        writer.Tag("hotstuff/block/1"u8);
        writer.Digest(chain.Hash);

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(prefix[..writer.Length]);
        hash.AppendData(header);
        Span<byte> id = stackalloc byte[Digest.Size];
        hash.GetHashAndReset(id);
        return new BlockId(new Digest(id));
    }
}

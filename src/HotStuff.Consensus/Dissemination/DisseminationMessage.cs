using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>The first byte of a <see cref="DisseminationMessage"/>.</summary>
internal enum DisseminationKind : byte
{
    Batch = 1,
    Marks = 2,
    Proposal = 3,
    PartsRequest = 4,
    Parts = 5,
}

/// <summary>A dissemination message. It is authenticated only by its link; a reassembled proposal is verified like any other.</summary>
internal closed record DisseminationMessage
{
    private const int LaneBytes = 2 + 8 + 8;
    private const int PlaceBytes = 2 + 2;

    /// <summary>Bytes of the encoding.</summary>
    public int Size => 1 + Layout.FieldBytes + Layout.Batches.Sum(batch => batch.Encoded.Length);

    private (int FieldBytes, ImmutableArray<CommandBatch> Batches) Layout => this switch
    {
        LaneBatch batch => (8, [batch.Batch]),
        LaneWatermarks marks => (4 + (8 * marks.Numbers.Length), []),
        CompactProposal one => (12 + one.Header.Length + (LaneBytes * one.Lanes.Length) + (PlaceBytes * one.Order.Length), one.Whole),
        PartsRequest request => (Digest.Size + 4 + (4 * request.Positions.Length), []),
        Parts parts => (Digest.Size + 4 + (4 * parts.Positions.Length), parts.Batches),
    };

    /// <summary>Decodes untrusted bytes; null if malformed. Batches are slices of the input.</summary>
    public static DisseminationMessage? TryDecode(ReadOnlyMemory<byte> bytes, ProtocolLimits limits)
    {
        var reader = new CanonicalReader(bytes.Span);
        var kind = (DisseminationKind)reader.Byte();
        DisseminationMessage? message = kind switch
        {
            DisseminationKind.Batch when reader.Int64() is > 0 and var number && Batches(ref reader) is [var one] =>
                new LaneBatch(number, one),
            DisseminationKind.Marks => new LaneWatermarks(Several(ref reader, 8, Committee.MaxSize, static (ref from) => from.Int64())),
            DisseminationKind.Proposal => new CompactProposal(
                reader.Take(reader.Int32()).ToArray(),
                Several(ref reader, LaneBytes, Committee.MaxSize, static (ref r) => new LaneUse(r.UInt16(), r.Int64(), r.Int64())),
                Several(ref reader, PlaceBytes, limits.MaxBlockCommands, static (ref from) => new BatchPlace(from.UInt16(), from.UInt16())),
                Batches(ref reader)),
            DisseminationKind.PartsRequest => new PartsRequest(new BlockId(reader.Digest()), Positions(ref reader)),
            DisseminationKind.Parts => new Parts(new BlockId(reader.Digest()), Positions(ref reader), Batches(ref reader)),
            _ => null,
        };
        return reader.AtEnd ? message : null;

        ImmutableArray<int> Positions(ref CanonicalReader from) =>
            Several(ref from, 4, limits.MaxBlockCommands, static (ref r) => r.Int32());

        // Malformed batches are left unread, so decoding the message fails.
        ImmutableArray<CommandBatch> Batches(ref CanonicalReader from)
        {
            if (from.Failed || from.Remaining > limits.MaxBlockBytes)
                return [];
            if (CommandBatch.TryReadAll(bytes[from.Position..], limits) is not { } all)
                return [];
            from.Take(from.Remaining);
            return [.. all];
        }
    }

    /// <summary>The kind, then the fields in order, big-endian. Lists begin with their count (4). Batches come last.</summary>
    public void WriteTo(Span<byte> destination)
    {
        var writer = new CanonicalWriter(destination);
        WriteFields(ref writer);
        foreach (var batch in Layout.Batches)
            writer.Bytes(batch.Encoded.Span);
    }

    private protected static void Write(ref CanonicalWriter writer, DisseminationKind kind, BlockId block, ImmutableArray<int> positions)
    {
        writer.Byte((byte)kind);
        writer.Digest(block.Hash);
        writer.Int32(positions.Length);
        foreach (var position in positions)
            writer.Int32(position);
    }

    private protected abstract void WriteFields(ref CanonicalWriter writer);

    private static ImmutableArray<T> Several<T>(ref CanonicalReader reader, int size, int max, ReadOne<T> read)
    {
        var count = reader.Int32();
        var items = new CanonicalReader(reader.Take(count >= 0 && count <= max ? count * size : -1));
        var all = ImmutableArray.CreateBuilder<T>(items.Remaining / size);
        while (items.Remaining > 0)
            all.Add(read(ref items));
        return all.MoveToImmutable();
    }

    private delegate T ReadOne<out T>(ref CanonicalReader reader);
}

/// <summary>The next batch of the sender's lane.</summary>
internal sealed record LaneBatch(long Number, CommandBatch Batch) : DisseminationMessage
{
    /// <summary>
    /// Sender only: whether the batch has been committed since it was queued. On a saturated link it would then only delay later batches.
    /// </summary>
    public Func<bool>? IsObsolete { get; init; }

    private protected override void WriteFields(ref CanonicalWriter writer)
    {
        writer.Byte((byte)DisseminationKind.Batch);
        writer.Int64(Number);
    }
}

/// <summary>
/// Watermarks: the last number that the sender has received in each lane, by committee position. Sent to the next leader just before the
/// vote.
/// </summary>
internal sealed record LaneWatermarks(ImmutableArray<long> Numbers) : DisseminationMessage
{
    private protected override void WriteFields(ref CanonicalWriter writer)
    {
        writer.Byte((byte)DisseminationKind.Marks);
        writer.Int32(Numbers.Length);
        foreach (var number in Numbers)
            writer.Int64(number);
    }
}

/// <summary>
/// A lane that a proposal refers to: its committee position, the base number for offsets, and a hash tag of the referenced batches.
/// </summary>
internal readonly record struct LaneUse(int Lane, long First, long Tag);

/// <summary>
/// A reference to a batch in a proposal: the index of its <see cref="LaneUse"/>, and its offset from that lane's base number.
/// </summary>
internal readonly record struct BatchPlace(int Use, int Offset)
{
    public const int MaxOffset = ushort.MaxValue;

    /// <summary>Refers to the next batch that the proposal includes in full.</summary>
    public static BatchPlace Whole => new(ushort.MaxValue, 0);
}

/// <summary>A compact proposal: the block's encoding up to its payload, and references in place of batches.</summary>
internal sealed record CompactProposal(
    ReadOnlyMemory<byte> Header, ImmutableArray<LaneUse> Lanes, ImmutableArray<BatchPlace> Order, ImmutableArray<CommandBatch> Whole)
    : DisseminationMessage
{
    /// <summary>Sent separately from the encoding, as for a full proposal.</summary>
    public TimeoutCertificate? EntryCertificate { get; init; }

    /// <summary>Sent separately from the encoding, as for a full proposal.</summary>
    public Signature Signature { get; init; }

    private protected override void WriteFields(ref CanonicalWriter writer)
    {
        writer.Byte((byte)DisseminationKind.Proposal);
        writer.Int32(Header.Length);
        writer.Bytes(Header.Span);
        writer.Int32(Lanes.Length);
        foreach (var (lane, first, tag) in Lanes)
        {
            writer.UInt16((ushort)lane);
            writer.Int64(first);
            writer.Int64(tag);
        }

        writer.Int32(Order.Length);
        foreach (var (use, offset) in Order)
        {
            writer.UInt16((ushort)use);
            writer.UInt16((ushort)offset);
        }
    }
}

/// <summary>
/// Asks a proposer for the batches at these positions of its block. Without positions, it asks any peer for the whole proposal
/// (<see cref="ProposalRelay"/>).
/// </summary>
internal sealed record PartsRequest(BlockId Block, ImmutableArray<int> Positions) : DisseminationMessage
{
    private protected override void WriteFields(ref CanonicalWriter writer) =>
        Write(ref writer, DisseminationKind.PartsRequest, Block, Positions);
}

/// <summary>Batches of a block, with their positions.</summary>
internal sealed record Parts(BlockId Block, ImmutableArray<int> Positions, ImmutableArray<CommandBatch> Batches) : DisseminationMessage
{
    private protected override void WriteFields(ref CanonicalWriter writer) => Write(ref writer, DisseminationKind.Parts, Block, Positions);
}

using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>
/// Converts between messages and protobuf; each <c>Write</c> is next to its <c>Read</c>. Reading checks all bounds, and records the first
/// violation in <see cref="Failure"/>. The result must then be discarded. This file has the values that messages share.
/// </summary>
internal partial struct WireCodec(
    ChainId chain, Func<ReplicaId, bool> isKnown, Func<Epoch, ProtocolLimits> limitsIn, ProtocolLimits largest)
{
    private const int TokenSize = 16;

    // The protobuf tag of field 1, length-delimited.
    private const byte FirstTag = (1 << 3) | (int)WireFormat.WireType.LengthDelimited;

    public Refusal? Failure { get; private set; }

    /// <summary>Discards unknown fields, to retain no extra peer bytes.</summary>
    private static T Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : IMessage<T> => (Discarding<T>.Parser ??= parser.WithDiscardUnknownFields(true)).ParseFrom(bytes);

    /// <summary>
    /// Slices field 1 off the beginning of a frame, to avoid the parser's copy. It does copy if the buffer is more than
    /// <paramref name="maxBufferRatio"/> times the field's length; otherwise a peer's padding, which no limit counts, would stay in memory.
    /// </summary>
    private static bool TrySliceFirst(
        ReadOnlyMemory<byte> frame, double maxBufferRatio, out ReadOnlyMemory<byte> first, out ReadOnlySpan<byte> rest)
    {
        first = default;
        rest = frame.Span is [FirstTag, .. var tagged] ? tagged : [];
        if (!Varint.TryRead(ref rest, out var length) || length > rest.Length)
            return false;
        first = frame.Slice(frame.Length - rest.Length, length);
        if (!MemoryMarshal.TryGetArray(first, out var buffer) || buffer.Array!.Length > maxBufferRatio * length)
            first = first.ToArray();
        rest = rest[length..];
        return true;
    }

    private static Wire.QuorumCertificate Write(QuorumCertificate certificate) =>
        new() { Statement = Write(certificate.Statement), Signature = Write(certificate.Signature) };

    private QuorumCertificate Read(Wire.QuorumCertificate? wire) => new(Read(wire?.Statement), Signature(wire?.Signature));

    private static Wire.TimeoutCertificate? Write(TimeoutCertificate? certificate) =>
        certificate is null ? null : new() { Statement = Write(certificate.Statement), Signature = Write(certificate.Signature) };

    private TimeoutCertificate? Read(Wire.TimeoutCertificate? wire) =>
        wire is null ? null : new(Read(wire.Statement), Signature(wire.Signature));

    private static Wire.VoteStatement Write(VoteStatement statement) => new()
    {
        Epoch = (ulong)statement.Epoch.Number,
        View = (ulong)statement.View.Number,
        Block = Write(statement.Block.Hash),
        Phase = (uint)statement.Phase,
    };

    private VoteStatement Read(Wire.VoteStatement? wire) => wire is null || wire.Phase > (uint)Phase.Commit
        ? Fail<VoteStatement>()
        : new(Epoch(wire.Epoch), View(wire.View), BlockId(wire.Block), (Phase)wire.Phase);

    private static Wire.ComplaintStatement Write(ComplaintStatement statement) =>
        new() { Epoch = (ulong)statement.Epoch.Number, View = (ulong)statement.View.Number };

    private ComplaintStatement Read(Wire.ComplaintStatement? wire) =>
        wire is null ? Fail<ComplaintStatement>() : new(Epoch(wire.Epoch), View(wire.View));

    private Block? Block(ReadOnlyMemory<byte> bytes) => Checked(Consensus.Block.TryDecode(chain, LimitsOf(bytes), bytes));

    private Block? Block(AssembledProposal assembled) => Checked(assembled.TryDecode(chain, LimitsOf(assembled.Compact.Header)));

    private readonly ProtocolLimits LimitsOf(ReadOnlyMemory<byte> block) => limitsIn(Consensus.Block.EpochOf(block.Span));

    private Block? Checked(Block? block)
    {
        if (block is null || !IsPlausible(block))
            return Fail<Block>();
        return isKnown(block.Proposer) ? block : Fail<Block>(Refusal.UnknownReplica);
    }

    private static bool IsPlausible(Block block) =>
        block.Epoch.Number >= 0 && block.View.Number >= 0 && block.Height.Number >= 0
        && block.Justify.Statement.Epoch.Number >= 0 && block.Justify.View.Number >= 0;

    private static ByteString Write(Signature signature) => Wrap(signature.Bytes);

    private Signature Signature(ByteString? bytes) =>
        bytes is { Length: <= Consensus.Signature.MaxSize } ? new Signature(bytes.Memory) : Fail<Signature>();

    private SignatureShare Share(uint signer, ByteString bytes) => new(Replica(signer), Signature(bytes));

    private static ByteString Write(Digest digest) => Wrap(digest.ToArray());

    private Digest Digest(ByteString bytes) => bytes.Length == Consensus.Digest.Size ? new Digest(bytes.Span) : Fail<Digest>();

    private BlockId BlockId(ByteString bytes) => new(Digest(bytes));

    private static ByteString Write(UInt128 token)
    {
        var bytes = new byte[TokenSize];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, token);
        return Wrap(bytes);
    }

    private UInt128 Token(ByteString bytes) =>
        bytes.Length == TokenSize ? BinaryPrimitives.ReadUInt128BigEndian(bytes.Span) : Fail<UInt128>();

    private static uint Write(ReplicaId replica) => (uint)replica.Index;

    private ReplicaId Replica(uint index)
    {
        var replica = new ReplicaId(index > int.MaxValue ? -1 : (int)index);
        return isKnown(replica) ? replica : Fail<ReplicaId>(Refusal.UnknownReplica);
    }

    private Epoch Epoch(ulong number) => new(Number(number));

    private View View(ulong number) => new(Number(number));

    private Height Height(ulong number) => new(Number(number));

    private long Number(ulong value) => value <= long.MaxValue ? (long)value : Fail<long>();

    private int NonNegative(uint value) => value <= int.MaxValue ? (int)value : Fail<int>();

    private int Positive(uint value) => value > 0 ? NonNegative(value) : Fail<int>();

    private static ByteString Wrap(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private T? Fail<T>(Refusal refusal = Refusal.Malformed)
    {
        Failure ??= refusal;
        return default;
    }

    private static class Discarding<T>
        where T : IMessage<T>
    {
        public static MessageParser<T>? Parser { get; set; }
    }
}

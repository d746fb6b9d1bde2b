using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Decodes untrusted frames. It never throws, and never indexes or allocates by a claimed value. It hashes block payloads, so it belongs in
/// the crypto actor. Immutable and thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WireDecoder
{
    // FrameReader's buffer can be twice as long as its frame.
    private const int MostKept = 3;

    private const int BlockTag = (Wire.Proposal.BlockFieldNumber << 3) | (int)WireFormat.WireType.LengthDelimited;

    private readonly ChainId _chain;
    private readonly Func<ReplicaId, bool> _isKnown;
    private readonly Func<Epoch, ProtocolLimits> _limitsIn;
    private readonly ProtocolLimits _largest;

    /// <summary>Creates a decoder for one committee.</summary>
    public WireDecoder(Committee committee, ProtocolLimits limits)
        : this(committee.Chain, committee.Contains, _ => limits, limits)
    {
    }

    /// <summary>
    /// Creates a multi-epoch decoder. <paramref name="largest"/> bounds forwarded commands, which may come from another epoch.
    /// </summary>
    internal WireDecoder(ChainId chain, Func<ReplicaId, bool> isKnown, Func<Epoch, ProtocolLimits> limitsIn, ProtocolLimits largest)
    {
        _chain = chain;
        _isKnown = isKnown;
        _limitsIn = limitsIn;
        _largest = largest;
    }

    /// <summary>Decodes a frame; false if it is malformed, unknown or out of bounds.</summary>
    public bool TryDecode(InboundFrame frame, [NotNullWhen(true)] out PeerMessage? message, out Refusal refusal)
    {
        var reader = new WireReader(_chain, _isKnown, _limitsIn, _largest);
        try
        {
            message = Decode(frame.Manifest, frame.Bytes, ref reader);
        }
        catch (InvalidProtocolBufferException)
        {
            // The parser reports malformed input only by throwing.
            message = null;
        }

        refusal = reader.Failure ?? Refusal.Malformed;
        if (reader.Failure is not null)
            message = null;
        return message is not null;
    }

    /// <summary>
    /// Slices the block, the first field, from the frame to avoid a copy. It copies from a much larger buffer, or a peer's uncounted
    /// padding would stay in memory.
    /// </summary>
    private static InboundProposal? Proposal(ReadOnlyMemory<byte> frame, ref WireReader reader)
    {
        var rest = frame.Span;
        if (!Varint.TryRead(ref rest, out var tag) || tag != BlockTag || !Varint.TryRead(ref rest, out var length) || length > rest.Length)
            return null;
        var block = frame.Slice(frame.Length - rest.Length, length);
        if (!MemoryMarshal.TryGetArray(block, out var kept) || kept.Array!.Length > MostKept * (long)length)
            block = block.ToArray();
        var others = Parsers.Proposal.ParseFrom(rest[length..]);
        return others.Block.IsEmpty && reader.Proposal(block, others) is { } proposal ? new InboundProposal(new(proposal)) : null;
    }

    private static PeerMessage? Decode(string manifest, ReadOnlyMemory<byte> frame, ref WireReader reader)
    {
        var bytes = frame.Span;
        return manifest switch
        {
            Manifests.Proposal => Proposal(frame, ref reader),
            Manifests.Vote => reader.InboundVote(Parsers.Vote.ParseFrom(bytes)),
            Manifests.Complaint => reader.InboundComplaint(Parsers.Complaint.ParseFrom(bytes)),
            Manifests.ForwardedProposal => reader.InboundForwardedProposal(Parsers.ForwardedProposal.ParseFrom(bytes)),
            Manifests.Status => reader.InboundStatus(Parsers.Status.ParseFrom(bytes)),
            Manifests.NextView => new InboundNextView(new(reader.NextView(Parsers.NextView.ParseFrom(bytes)))),
            Manifests.PassOn => reader.PassOn(Parsers.PassOn.ParseFrom(bytes)),
            Manifests.BlockRequest => reader.BlockRequest(Parsers.BlockRequest.ParseFrom(bytes)),
            Manifests.BlockResponse => reader.BlockResponse(Parsers.BlockResponse.ParseFrom(bytes)),
            Manifests.RangeRequest => reader.RangeRequest(Parsers.RangeRequest.ParseFrom(bytes)),
            Manifests.RangeResponse => reader.RangeResponse(Parsers.RangeResponse.ParseFrom(bytes)),
            Manifests.CheckpointShare => reader.InboundCheckpointShare(Parsers.CheckpointShare.ParseFrom(bytes)),
            Manifests.CheckpointNotice => reader.CheckpointNotice(Parsers.CheckpointNotice.ParseFrom(bytes)),
            Manifests.SnapshotRequest => reader.SnapshotRequest(Parsers.SnapshotRequest.ParseFrom(bytes)),
            Manifests.SnapshotResponse => reader.SnapshotResponse(Parsers.SnapshotResponse.ParseFrom(bytes)),
            Manifests.Inquiry => reader.InboundInquiry(Parsers.Inquiry.ParseFrom(bytes)),
            Manifests.Recollection => reader.InboundRecollection(Parsers.Recollection.ParseFrom(bytes)),
            Manifests.EndShare => reader.InboundEndShare(Parsers.EndShare.ParseFrom(bytes)),
            Manifests.EpochEnd => reader.EpochEnd(Parsers.EpochEnd.ParseFrom(bytes)) is { } end ? new InboundEpochEnd(new(end)) : null,
            Manifests.Hello => reader.Hello(Parsers.Hello.ParseFrom(bytes)),
            Manifests.LinkProof => reader.LinkProof(Parsers.LinkProof.ParseFrom(bytes)),
            _ => null,
        };
    }

    /// <summary>Parsers that discard unknown fields, to retain no extra peer bytes.</summary>
    private static class Parsers
    {
        public static readonly MessageParser<Wire.Proposal> Proposal = Wire.Proposal.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.Vote> Vote = Wire.Vote.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.Complaint> Complaint = Wire.Complaint.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.ForwardedProposal> ForwardedProposal =
            Wire.ForwardedProposal.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.Status> Status = Wire.Status.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.NextView> NextView = Wire.NextView.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.PassOn> PassOn = Wire.PassOn.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.BlockRequest> BlockRequest = Wire.BlockRequest.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.BlockResponse> BlockResponse = Wire.BlockResponse.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.RangeRequest> RangeRequest = Wire.RangeRequest.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.RangeResponse> RangeResponse = Wire.RangeResponse.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.CheckpointShare> CheckpointShare =
            Wire.CheckpointShare.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.CheckpointNotice> CheckpointNotice =
            Wire.CheckpointNotice.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.SnapshotRequest> SnapshotRequest =
            Wire.SnapshotRequest.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.SnapshotResponse> SnapshotResponse =
            Wire.SnapshotResponse.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.Inquiry> Inquiry = Wire.Inquiry.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.Recollection> Recollection = Wire.Recollection.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.EndShare> EndShare = Wire.EndShare.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.EpochEnd> EpochEnd = Wire.EpochEnd.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.Hello> Hello = Wire.Hello.Parser.WithDiscardUnknownFields(true);
        public static readonly MessageParser<Wire.LinkProof> LinkProof = Wire.LinkProof.Parser.WithDiscardUnknownFields(true);
    }
}

using System.Collections.Immutable;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Consensus.Tests;

namespace HotStuff.Network.Tests;

/// <summary>A chain of four, and messages of every kind with fixed contents.</summary>
internal static class Samples
{
    public static readonly ChainId Chain = new(Digest.Of("samples"u8));
    public static readonly ProtocolLimits Limits =
        Formats.Default.Limits with { MaxBlockCommands = 100, MaxBlockBytes = 4096, MaxCommandBytes = 512 };

    public static readonly Committee Committee = new(Chain, Epoch.Genesis, 4);
    public static readonly WireDecoder Decoder = new(Committee, Limits);

    public static readonly VoteStatement VoteStatement = new(Epoch.Genesis, new View(7), new BlockId(Digest.Of("block"u8)), Phase.Generic);
    public static readonly ComplaintStatement ComplaintStatement = new(Epoch.Genesis, new View(6));
    public static readonly QuorumCertificate Qc = new(VoteStatement, Bytes(1, 2, 3));
    public static readonly TimeoutCertificate Tc = new(ComplaintStatement, Bytes(4, 5));
    public static readonly Vote Vote = new(VoteStatement, new SignatureShare(new ReplicaId(2), Bytes(6)));

    public static readonly Block Block = BlockIn(Formats.Default);
    public static readonly CommandBatch Batch = Block.Batches[0];

    /// <summary>The block of the golden bytes, in the oldest formats. Messages that only name a block name this one.</summary>
    public static readonly Block UnsignedBlock = BlockIn(Formats.Unsigned);

    public static readonly Hello Hello = new(new ReplicaId(1), new ReplicaId(3), 0x11, 0x22, Hello.CurrentVersion, Bytes(15, 16));
    public static readonly LinkProof LinkProof = new(new ReplicaId(1), new ReplicaId(3), 0x22, 0x33, 0x11, Bytes(7, 8, 9));
    public static readonly Inquiry Inquiry = new(new ReplicaId(2), 0x99);

    public static readonly EndShare EndShare = new(
        new EndStatement(new Epoch(2), new Height(7), new BlockId(Digest.Of("closing"u8)), new BlockId(Digest.Of("opening"u8)), Digest.Of("change"u8)),
        new SignatureShare(new ReplicaId(2), Bytes(19)));

    public static readonly EpochEnd EpochEnd = new(
        new ReplicaId(1),
        new Handover(
            new EndCertificate(
                EndShare.Statement with { Change = EpochChange.Create(new Epoch(3), new byte[] { 5 }).BodyDigest }, Bytes(20)),
            EpochChange.Create(new Epoch(3), new byte[] { 5 })));

    public static readonly Recollection Recollection = new(
        new ReplicaId(1),
        0x99,
        new HeldSignatures(
            new ReplicaId(2),
            Vote,
            new SignedComplaint(ComplaintStatement, new SignatureShare(new ReplicaId(2), Bytes(17))),
            new SignedProposal(VoteStatement, Bytes(18))),
        Qc,
        Tc);

    public static readonly CheckpointCertificate Checkpoint = new(
        new CheckpointStatement(Epoch.Genesis, new Height(20), UnsignedBlock.Id, Digest.Of("snapshot"u8)), Bytes(19));

    public static readonly RangeRequest RangeRequest = new(0x45, new ReplicaId(3), 78, new Height(3), 64, 1000);

    public static readonly RangeResponse RangeResponse =
        new(0x56, new ReplicaId(0), 78, [new Unverified<Block>(Block)], new Unverified<QuorumCertificate>(Qc));

    public static readonly CheckpointShare CheckpointShare = new(Checkpoint.Statement, new SignatureShare(new ReplicaId(2), Bytes(20)));

    public static readonly CheckpointNotice CheckpointNotice = new(0x57, new ReplicaId(1), new Unverified<CheckpointCertificate>(Checkpoint));

    public static readonly SnapshotRequest SnapshotRequest = new(0x58, new ReplicaId(3), 79, Checkpoint.Statement.Snapshot, OfManifest: true, 2);

    public static readonly SnapshotResponse SnapshotResponse = new(0x59, new ReplicaId(0), 79, new byte[] { 21, 22 }, 40);

    public static readonly BlockRequest BlockRequest = new(0x44, new ReplicaId(3), 77, UnsignedBlock.Id, new Height(2), 1000);
    public static readonly BlockResponse BlockResponse = new(0x55, new ReplicaId(0), 77, [new Unverified<Block>(Block)], More: true, new Unverified<CheckpointCertificate>(Checkpoint));
    public static readonly Forward Forward = new(0x66, new ReplicaId(2), [Batch, Batch]);

    public static readonly ViewStatus Status = new(
        new View(7),
        new SignedStatus(new ReplicaId(3), new VotedBlock(new View(5), UnsignedBlock.Id, new ReplicaId(1), Bytes(23)), Bytes(24)),
        Tc,
        new SignedComplaint(ComplaintStatement, new SignatureShare(new ReplicaId(3), Bytes(25))));

    /// <summary>One frame of each kind.</summary>
    public static readonly ImmutableArray<OutboundFrame> Frames = FramesWith(Block);

    public static ImmutableArray<OutboundFrame> FramesWith(Block block) =>
    [
        WireEncoder.Encode(new Proposal(block, Tc, Bytes(13))),
        WireEncoder.Encode(Vote, 0x77),
        WireEncoder.Encode(new Complaint(ComplaintStatement, new SignatureShare(new ReplicaId(3), Bytes(14)), Qc, Tc, Vote), 0x88),
        WireEncoder.Encode(new ForwardedProposal(new ReplicaId(2), new Proposal(block, Tc, Bytes(13))), 0x89),
        WireEncoder.Encode(Status, 0x8a),
        WireEncoder.Encode(new NextView(new ReplicaId(1), Qc, Tc)),
        .. WireEncoder.Encode(Forward with { Batches = [.. block.Batches, .. block.Batches] }, Limits),
        WireEncoder.Encode(BlockRequest),
        WireEncoder.Encode(BlockResponse with { Blocks = [new Unverified<Block>(block)] }),
        WireEncoder.Encode(RangeRequest),
        WireEncoder.Encode(RangeResponse with { Blocks = [new Unverified<Block>(block)] }),
        WireEncoder.Encode(CheckpointShare, 0xcc),
        WireEncoder.Encode(CheckpointNotice),
        WireEncoder.Encode(SnapshotRequest),
        WireEncoder.Encode(SnapshotResponse),
        WireEncoder.Encode(Inquiry, 0xaa),
        WireEncoder.Encode(Recollection, 0xbb),
        WireEncoder.Encode(EndShare, 0xdd),
        WireEncoder.Encode(EpochEnd),
        WireEncoder.Encode(Hello),
        WireEncoder.Encode(LinkProof),
    ];

    public static Signature Bytes(params byte[] bytes) => new(bytes);

    public static PeerMessage? Decode(OutboundFrame frame) => Decoder.Decode(frame.Received(), out _);

    public static Refusal? RefusalOf(string manifest, ReadOnlyMemory<byte> bytes) =>
        Decoder.Decode(new InboundFrame(manifest, bytes), out var refusal) is null ? refusal : null;

    /// <summary>Re-encodes a decoded message.</summary>
    public static OutboundFrame Encode(PeerMessage message) => message switch
    {
        ProtocolMessage protocol => WireEncoder.Encode(protocol.Message, protocol.Token),
        RangeRequest request => WireEncoder.Encode(request),
        RangeResponse response => WireEncoder.Encode(response),
        InboundCheckpointShare share => WireEncoder.Encode(share.Message.Value, share.Token),
        CheckpointNotice notice => WireEncoder.Encode(notice),
        SnapshotRequest request => WireEncoder.Encode(request),
        SnapshotResponse response => WireEncoder.Encode(response),
        Forward forward => WireEncoder.Encode(forward, Limits).Single(),
        BlockRequest request => WireEncoder.Encode(request),
        BlockResponse response => WireEncoder.Encode(response),
        Hello hello => WireEncoder.Encode(hello),
        LinkProof proof => WireEncoder.Encode(proof),
        _ => throw new ArgumentException($"{message} is new here", nameof(message)),
    };

    private static Block BlockIn(Formats formats)
    {
        var batch = formats.CreateBatch(new ClientId(0x0102030405060708), 9, [new byte[] { 10, 11 }, new byte[] { 12 }]);
        return formats.CreateBlock(Chain, Epoch.Genesis, new View(8), new Height(5), new ReplicaId(0), Qc, [batch]);
    }
}

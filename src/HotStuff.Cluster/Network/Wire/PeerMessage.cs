using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// A well-formed peer message, with lengths, counts and indexes in bounds. Signatures, certificates and tokens are unverified.
/// </summary>
internal closed record PeerMessage : IPeerTraffic, IOwnedTraffic
{
    /// <summary>The claimed sender; always a known replica.</summary>
    public abstract ReplicaId From { get; }

    /// <summary>The token that must match the sender's link; null for a message that is self-authenticating.</summary>
    internal virtual UInt128? LinkToken => null;

    // Handshake messages are queued before their sender is verified.
    TrafficOwner? IOwnedTraffic.Owner => this switch
    {
        Hello hello => TrafficOwner.Of(hello.Source),
        LinkProof proof => TrafficOwner.Of(proof.Source),
        _ => new TrafficOwner(From),
    };

    int IOwnedTraffic.Bytes => this switch
    {
        BlockResponse response => response.Blocks.Sum(block => block.Value.Size),
        RangeResponse response => response.Blocks.Sum(block => block.Value.Size),
        SnapshotResponse response => response.Piece.Length,
        SnapshotRequest request => request.Pages.Length,
        ChecksumFrame frame => frame.Message.Checksums.Count * sizeof(ulong),
        _ => 0,
    };
}

/// <summary>A message authenticated by the sender's handshake token (see <see cref="PeersSnapshot"/>).</summary>
/// <param name="Token">The secret for one direction of one link.</param>
/// <param name="From">The sender.</param>
internal closed record TokenMessage(UInt128 Token, ReplicaId From) : PeerMessage
{
    public override ReplicaId From { get; } = From;

    internal override UInt128? LinkToken => Token;
}

/// <summary>Commands forwarded to an upcoming leader: well-formed client batches, within block limits.</summary>
internal sealed record Forward(UInt128 Token, ReplicaId From, ImmutableArray<CommandBatch> Batches) : TokenMessage(Token, From);

/// <summary>
/// Asks for the block <paramref name="Head"/> and its ancestors higher than <paramref name="Above"/>. The size limit is positive, and the
/// first block may exceed it.
/// </summary>
internal sealed record BlockRequest(UInt128 Token, ReplicaId From, long Request, BlockId Head, Height Above, int MaxBytes)
    : TokenMessage(Token, From);

/// <summary>
/// Answers a <see cref="BlockRequest"/>. The blocks are newest first, with unchecked parent links; there are none if the sender lacks the
/// head. <paramref name="More"/> says that older requested blocks are available. A sender that pruned requested blocks adds its newest
/// checkpoint.
/// </summary>
internal sealed record BlockResponse(
    UInt128 Token,
    ReplicaId From,
    long Request,
    ImmutableArray<Unverified<Block>> Blocks,
    bool More,
    Unverified<CheckpointCertificate>? Checkpoint = null)
    : TokenMessage(Token, From);

/// <summary>
/// Asks for committed blocks from the height <paramref name="First"/> on. Both limits are positive, and the first block may exceed the size
/// limit.
/// </summary>
internal sealed record RangeRequest(UInt128 Token, ReplicaId From, long Request, Height First, int Count, int MaxBytes)
    : TokenMessage(Token, From);

/// <summary>
/// Answers a <see cref="RangeRequest"/>. The blocks are oldest first, with unchecked parent links; there are none if the sender has none
/// with a certificate. The certificate is the last block's QC, or null without blocks.
/// </summary>
internal sealed record RangeResponse(
    UInt128 Token, ReplicaId From, long Request, ImmutableArray<Unverified<Block>> Blocks, Unverified<QuorumCertificate>? Certificate)
    : TokenMessage(Token, From);

/// <summary>An unverified checkpoint share.</summary>
internal sealed record InboundCheckpointShare(UInt128 Token, Unverified<CheckpointShare> Message)
    : TokenMessage(Token, Message.Value.Share.Signer);

/// <summary>A checkpoint certificate for a replica still collecting shares.</summary>
internal sealed record CheckpointNotice(UInt128 Token, ReplicaId From, Unverified<CheckpointCertificate> Certificate)
    : TokenMessage(Token, From);

/// <summary>
/// Requests a piece of a snapshot's contents or manifest. <paramref name="Snapshot"/> is the manifest's digest. <paramref name="Piece"/>
/// counts from zero, in units of <see cref="ProtocolLimits.SnapshotChunkBytes"/>.
/// </summary>
internal sealed record SnapshotRequest(UInt128 Token, ReplicaId From, long Request, Digest Snapshot, bool OfManifest, int Piece)
    : TokenMessage(Token, From)
{
    /// <summary>An untrusted request for entries of an incremental snapshot, in place of a piece; usually empty.</summary>
    internal ReadOnlyMemory<byte> Pages { get; init; }
}

/// <summary>
/// Answers a <see cref="SnapshotRequest"/> with untrusted bytes, or none if the piece is unavailable. <paramref name="Total"/> is the
/// claimed manifest length; 0 for content pieces.
/// </summary>
internal sealed record SnapshotResponse(UInt128 Token, ReplicaId From, long Request, ReadOnlyMemory<byte> Piece, int Total)
    : TokenMessage(Token, From)
{
    public bool Equals(SnapshotResponse? other) =>
        base.Equals(other) && Request == other.Request && Total == other.Total && Piece.Span.SequenceEqual(other.Piece.Span);

    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Request, Total, Piece.Length);
}

/// <summary>A handshake challenge.</summary>
/// <param name="From">The challenger.</param>
/// <param name="To">The recipient.</param>
/// <param name="Instance">Random number that changes with a restart or a recreated link.</param>
/// <param name="Nonce">The value to sign.</param>
/// <param name="Version">The wire protocol version.</param>
/// <param name="Signature">Identity signature over <see cref="SignedBytes.Hello"/>.</param>
internal sealed record Hello(ReplicaId From, ReplicaId To, UInt128 Instance, UInt128 Nonce, int Version, Signature Signature) : PeerMessage
{
    /// <summary>The current wire protocol version.</summary>
    public const int CurrentVersion = 2;

    public override ReplicaId From { get; } = From;

    internal IFrameSource? Source { get; init; }
}

/// <summary>Answers a <see cref="Hello"/>.</summary>
/// <param name="From">The prover.</param>
/// <param name="To">The challenger.</param>
/// <param name="Nonce">The challenge's nonce.</param>
/// <param name="Token">The prover's token for this link.</param>
/// <param name="Instance">The prover's instance.</param>
/// <param name="Signature">Identity signature over <see cref="SignedBytes.LinkProof"/>.</param>
internal sealed record LinkProof(ReplicaId From, ReplicaId To, UInt128 Nonce, UInt128 Token, UInt128 Instance, Signature Signature)
    : PeerMessage
{
    internal LinkFeatures Features { get; init; }

    /// <summary>The history id of the prover's latest known epoch.</summary>
    internal Digest History { get; init; }

    public override ReplicaId From { get; } = From;

    internal IFrameSource? Source { get; init; }
}

/// <summary>A dissemination message. Its batches are unverified.</summary>
internal sealed record DisseminationFrame(UInt128 Token, ReplicaId From, DisseminationMessage Message) : TokenMessage(Token, From);

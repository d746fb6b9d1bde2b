using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Decodes untrusted frames. It never throws, and never indexes or allocates by a claimed value. It hashes block payloads, so it belongs in
/// the crypto actor. Immutable and thread-safe.
/// </summary>
internal sealed class WireDecoder
{
    // The codec is a mutable struct, so each frame is read with its own copy.
    private readonly WireCodec _codec;

    /// <summary>Creates a decoder for one committee.</summary>
    public WireDecoder(Committee committee, ProtocolLimits limits)
        : this(committee.Chain, committee.Contains, _ => limits, limits)
    {
    }

    /// <summary>
    /// Creates a multi-epoch decoder. <paramref name="largest"/> bounds forwarded commands, which may come from another epoch.
    /// </summary>
    internal WireDecoder(ChainId chain, Func<ReplicaId, bool> isKnown, Func<Epoch, ProtocolLimits> limitsIn, ProtocolLimits largest) =>
        _codec = new WireCodec(chain, isKnown, limitsIn, largest);

    /// <summary>Decodes a frame; null if rejected. Every message of the protocol is a <see cref="ProtocolMessage"/>.</summary>
    internal PeerMessage? Decode(InboundFrame frame, out Refusal refusal)
    {
        var codec = _codec;
        PeerMessage? message;
        try
        {
            message = codec.ReadMessage(frame.Manifest, frame.Bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            // The parser reports malformed input only by throwing.
            message = null;
        }

        refusal = codec.Failure ?? Refusal.Malformed;
        return codec.Failure is null ? message : null;
    }

    /// <summary>Decodes a compact block; null if its batches do not match its header.</summary>
    internal Proposal? Decode(AssembledProposal assembled)
    {
        var codec = _codec;
        return codec.Read(assembled);
    }
}

using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Encodes outbound messages. A broadcast is encoded once.</summary>
internal static class WireEncoder
{
    /// <summary>Encodes a message for one peer, with the token <see cref="PeerLink.Own"/>.</summary>
    public static OutboundFrame Encode(ConsensusMessage message, UInt128 token) =>
        Frame(WireCodec.ManifestOf(message), WireCodec.WriteMessage(message, token));

    /// <summary>Encodes a proposal or certificates for broadcast.</summary>
    public static OutboundFrame Encode(ConsensusMessage message) => WireCodec.HasToken(message)
        ? throw new ArgumentException($"{message.GetType().Name} has no encoding without a token", nameof(message))
        : Encode(message, default);

    /// <summary>Encodes a challenge.</summary>
    public static OutboundFrame Encode(Hello hello) => Frame(Manifests.Hello, WireCodec.Write(hello));

    /// <summary>Encodes a handshake proof.</summary>
    public static OutboundFrame Encode(LinkProof proof) => Frame(Manifests.LinkProof, WireCodec.Write(proof));

    /// <summary>Encodes a block request.</summary>
    public static OutboundFrame Encode(BlockRequest request) => Frame(Manifests.BlockRequest, WireCodec.Write(request));

    /// <summary>Encodes blocks. They must fit <see cref="WireLimits.MaxBlocksBytes"/>, or the transport drops the frame.</summary>
    public static OutboundFrame Encode(BlockResponse response) => Frame(Manifests.BlockResponse, WireCodec.Write(response));

    /// <summary>Encodes a range request.</summary>
    public static OutboundFrame Encode(RangeRequest request) => Frame(Manifests.RangeRequest, WireCodec.Write(request));

    /// <summary>Encodes blocks. They must fit <see cref="WireLimits.MaxBlocksBytes"/>, or the transport drops the frame.</summary>
    public static OutboundFrame Encode(RangeResponse response) => Frame(Manifests.RangeResponse, WireCodec.Write(response));

    /// <summary>Encodes a checkpoint share with our token for the recipient.</summary>
    public static OutboundFrame Encode(CheckpointShare share, UInt128 token) =>
        Frame(Manifests.CheckpointShare, WireCodec.Write(share, token));

    /// <summary>Encodes a checkpoint certificate.</summary>
    public static OutboundFrame Encode(CheckpointNotice notice) => Frame(Manifests.CheckpointNotice, WireCodec.Write(notice));

    /// <summary>Encodes a snapshot request.</summary>
    public static OutboundFrame Encode(SnapshotRequest request) => Frame(Manifests.SnapshotRequest, WireCodec.Write(request));

    /// <summary>Encodes a snapshot piece.</summary>
    public static OutboundFrame Encode(SnapshotResponse response) => Frame(Manifests.SnapshotResponse, WireCodec.Write(response));

    /// <summary>Encodes forwarded commands, split into frames within the block limits.</summary>
    public static IReadOnlyList<OutboundFrame> Encode(Forward forward, ProtocolLimits limits)
    {
        var frames = new List<OutboundFrame>(1);
        var batches = forward.Batches.AsSpan();
        while (!batches.IsEmpty)
        {
            var (taken, commands, bytes) = (0, 0L, 0L);
            foreach (var batch in batches)
            {
                commands += batch.Count;
                if (taken > 0 && (commands > limits.MaxBlockCommands || bytes + batch.Encoded.Length > limits.MaxBlockBytes))
                    break;
                bytes += batch.Encoded.Length;
                taken++;
            }

            frames.Add(Frame(Manifests.Forward, WireCodec.Write(forward, Join(batches[..taken]))));
            batches = batches[taken..];
        }

        return frames;
    }

    /// <summary>Encodes the message once, and returns the frame for each recipient's token.</summary>
    internal static Func<UInt128, OutboundFrame> Encode(ReplicaId from, DisseminationMessage message)
    {
        var shared = WireCodec.Write(from, message);
        // Protocol Buffers allow fields in any order, so the token can come last.
        return token => new(Manifests.Spread, shared)
        {
            Suffix = WireCodec.SpreadTo(token).ToByteArray(),
            Urgency = message switch { LaneBatch => Urgency.Lane, Parts => Urgency.Repair, _ => Urgency.Protocol },
            IsObsolete = (message as LaneBatch)?.IsObsolete,
        };
    }

    internal static OutboundFrame Encode(ChecksumFrame frame) => Frame(Manifests.Checksums, WireCodec.Write(frame));

    private static OutboundFrame Frame(string manifest, IMessage message) => new(manifest, message.ToByteArray());

    private static ReadOnlyMemory<byte> Join(ReadOnlySpan<CommandBatch> batches) =>
        batches is [var one] ? one.Encoded : Payload.Join([], [.. batches]);
}

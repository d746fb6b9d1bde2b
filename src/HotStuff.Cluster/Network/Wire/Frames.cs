using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Marks messages for <see cref="WireSerializer"/>, the consensus system's only serializer binding.</summary>
internal interface IWireMessage;

/// <summary>Marks messages that count against a mailbox's peer limit.</summary>
internal interface IPeerTraffic
{
    /// <summary>Bytes retained in memory; 0 if negligible.</summary>
    int Size => 0;
}

/// <summary>Marks low-priority messages that count against a mailbox's client limit.</summary>
internal interface IClientTraffic;

/// <summary>An encoded message. Serializing returns the same array, so a broadcast is encoded once.</summary>
internal sealed class OutboundFrame(string manifest, byte[] bytes) : IWireMessage
{
    /// <summary>One of <see cref="Manifests"/>.</summary>
    public string Manifest { get; } = manifest;

    /// <summary>The encoding; must not be modified.</summary>
    public byte[] Bytes => field ??= Suffix is [] ? Shared : [.. Shared, .. Suffix];

    /// <summary>The beginning of <see cref="Bytes"/>, which frames to several peers can share.</summary>
    internal byte[] Shared { get; } = bytes;

    /// <summary>The few bytes that follow the shared part.</summary>
    internal byte[] Suffix { get; init; } = [];

    internal Urgency Urgency { get; init; } =
        manifest is Manifests.BlockResponse or Manifests.RangeResponse or Manifests.SnapshotResponse ? Urgency.CatchUp : Urgency.Protocol;

    /// <summary>Whether the queued frame no longer needs to be sent.</summary>
    internal Func<bool>? IsObsolete { get; init; }

    /// <summary>Returns the same frame with lane priority, so it is queued behind votes and proposals.</summary>
    internal OutboundFrame InLane(Func<bool>? isObsolete = null) =>
        new(Manifest, Shared) { Suffix = Suffix, Urgency = Urgency.Lane, IsObsolete = isObsolete };

    /// <summary>The frame as a peer receives it.</summary>
    public InboundFrame Received() => new(Manifest, Bytes);
}

/// <summary>A raw received message. <see cref="WireDecoder"/> decodes it later, outside the transport.</summary>
internal sealed class InboundFrame(string manifest, ReadOnlyMemory<byte> bytes) : IPeerTraffic, IOwnedTraffic
{
    /// <summary>The claimed message kind.</summary>
    public string Manifest { get; } = manifest;

    /// <summary>The untrusted payload.</summary>
    public ReadOnlyMemory<byte> Bytes { get; } = bytes;

    /// <summary>Null without a connection, as in tests.</summary>
    internal IFrameSource? Source { get; init; }

    public int Size => Bytes.Length;

    TrafficOwner? IOwnedTraffic.Owner => TrafficOwner.Of(Source);

    int IOwnedTraffic.Bytes => Size;
}

/// <summary>Derives all wire size limits from an epoch's limits.</summary>
internal static class WireLimits
{
    /// <summary>
    /// Overhead beside one block: three certificates or signatures, plus protobuf and Akka framing (a few hundred bytes, with host names up
    /// to 255).
    /// </summary>
    private const int Envelope = (3 * Signature.MaxSize) + 4096;

    /// <summary>Limit of block bytes per <see cref="BlockResponse"/>; the largest block fits.</summary>
    public static int MaxBlocksBytes(ProtocolLimits limits) => limits.MaxBlockBytes + Block.MaxOverheadOf(limits);

    /// <summary>The transport's frame limit.</summary>
    public static int MaxFrameBytes(ProtocolLimits limits) => MaxBlocksBytes(limits) + Envelope;
}

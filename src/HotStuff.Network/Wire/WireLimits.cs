using System.ComponentModel;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Derives all wire size limits from an epoch's limits.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class WireLimits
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

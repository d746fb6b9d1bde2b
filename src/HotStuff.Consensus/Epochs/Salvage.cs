using System.ComponentModel;

namespace HotStuff.Consensus;

/// <summary>
/// Operator decision after too many replicas lost their records (docs/internals/recovery-and-epochs.md, "Salvage"). Replicas skip to a far
/// view and order the epoch change that carries the decision.
/// </summary>
/// <param name="View">View to resume in. It is a timestamp, so later decisions rank higher.</param>
/// <param name="From">QC to resume from, unless enough replicas know a later one.</param>
/// <remarks>
/// Encoded before the configuration in the change: tag "hotstuff/salvage/1", view (8, big-endian), certificate
/// (<see cref="CertificateCodec"/>). An exact decision has the tag "hotstuff/restore/1".
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Salvage(View View, QuorumCertificate From)
{
    /// <summary>The number of views that belong to one decision: more than replicas pass while the operators collect approvals.</summary>
    internal const int Views = 1_000_000;

    private const int Header = 1 + 18 + 8;

    /// <summary>Lowest salvage view: 3,500 years away at 10,000 views a second.</summary>
    public static View FirstView => new(1L << 50);

    /// <summary>Whether the old history ends exactly at <see cref="From"/>, whatever a replica still has. A restore needs that.</summary>
    internal bool IsExact { get; init; }

    private static ReadOnlySpan<byte> ExactTag => "hotstuff/restore/1"u8;

    private static ReadOnlySpan<byte> Tag => "hotstuff/salvage/1"u8;

    /// <summary>A decision's view: microseconds since 1970.</summary>
    public static View ViewAt(DateTimeOffset time) =>
        new(Math.Max(FirstView.Number, (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond));

    /// <summary>
    /// Whether a block is the first after a salvage. Data format 2 (commit beb443a) derived that block from the decision, so its proposer
    /// may be nominal.
    /// </summary>
    public static bool Proposes(Block block) => block.View >= FirstView && block.Justify.View < FirstView;

    /// <summary>Encodes the decision.</summary>
    public byte[] Encode()
    {
        var encoded = new byte[Header];
        var writer = new CanonicalWriter(encoded);
        writer.Tag(IsExact ? ExactTag : Tag);
        writer.Int64(View.Number);
        return [.. encoded, .. CertificateCodec.Encode(From)];
    }

    /// <summary>The id of the history that this decision begins. Its view is a time, so no earlier restore has had that id.</summary>
    internal Digest HistoryAfter(Digest previous) => Digest.Of([.. "hotstuff/history/1"u8, .. previous.ToArray(), .. Encode()]);

    /// <summary>Consumes an unverified decision from untrusted bytes; null if absent.</summary>
    public static Salvage? TryRead(ref ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        var tag = reader.Take(reader.Byte());
        var isExact = tag.SequenceEqual(ExactTag);
        if (!isExact && !tag.SequenceEqual(Tag))
            return null;
        var view = new View(reader.Int64());
        if (reader.Failed)
            return null;
        var rest = encoded[reader.Position..];
        if (CertificateCodec.TryRead(ref rest) is not { } from)
            return null;
        encoded = rest;
        return new Salvage(view, from) { IsExact = isExact };
    }
}

namespace HotStuff.Consensus;

/// <summary>
/// Operator decision after too many replicas lost their records (docs/internals/recovery-and-epochs.md, "Salvage"). Replicas skip to a far
/// view and order the epoch change that carries the decision.
/// </summary>
/// <param name="View">View to resume in. It is a timestamp, so later decisions rank higher.</param>
/// <param name="From">QC to resume from, unless enough replicas know a later one.</param>
/// <remarks>
/// Encoded before the configuration in the change: tag "hotstuff/salvage/1", view (8, big-endian), certificate
/// (<see cref="CertificateCodec"/>). An exact decision has the tag "hotstuff/restore/1". If the decision names restores, its tag ends in 2,
/// and their count (2) and ascending floors (8 each) follow the view.
/// </remarks>
internal sealed record Salvage(View View, QuorumCertificate From)
{
    /// <summary>The number of views that belong to one decision: more than replicas pass while the operators collect approvals.</summary>
    internal const int Views = 1_000_000;

    private const int Header = 1 + 18 + 8;

    /// <summary>Lowest salvage view: 3,500 years away at 10,000 views a second.</summary>
    public static View FirstView => new(1L << 50);

    /// <summary>Whether the old history ends exactly at <see cref="From"/>, whatever a replica still has. A restore needs that.</summary>
    internal bool IsExact { get; init; }

    internal RestoreList Restores { get; init; } = RestoreList.Empty;

    private static ReadOnlySpan<byte> ExactTag => "hotstuff/restore/"u8;

    private static ReadOnlySpan<byte> Tag => "hotstuff/salvage/"u8;

    /// <summary>A decision's view: microseconds since 1970.</summary>
    public static View ViewAt(DateTimeOffset time) =>
        new(Math.Max(FirstView.Number, (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond));

    /// <summary>
    /// Whether a block is the first after a salvage. In data format 2, that block is derived from the decision, so its
    /// proposer may be nominal.
    /// </summary>
    public static bool Proposes(Block block) => block.View >= FirstView && block.Justify.View < FirstView;

    /// <summary>Encodes the decision.</summary>
    public byte[] Encode()
    {
        var encoded = new byte[Header];
        var writer = new CanonicalWriter(encoded);
        writer.Tag((byte[])[.. IsExact ? ExactTag : Tag, (byte)(Restores.All.IsEmpty ? '1' : '2')]);
        writer.Int64(View.Number);
        return [.. encoded, .. Restores.Encode(), .. CertificateCodec.Encode(From)];
    }

    /// <summary>Whether the members have approved this decision for the restore that set this floor.</summary>
    internal bool Names(View restoredAt) => Restores.All.Contains(restoredAt);

    /// <summary>Whether it names too few restores for a quorum, so that replicas which have kept their disks must take part.</summary>
    internal bool NeedsIntactReplicas(Committee committee) => Restores.All.Length < committee.Quorum;

    /// <summary>Whether a replica follows this approved decision. Approvals never expire, so they are not enough.</summary>
    /// <param name="restoredAt">The floor with which its member has restored the replica, if it has. It cannot vote up to that.</param>
    /// <param name="committee">The validators.</param>
    /// <param name="followers">How many others follow the decision.</param>
    /// <param name="reached">The views of its highest QC and last commit. Beyond a restore's block, it could never vote for it.</param>
    internal bool MayBeFollowed(View? restoredAt, Committee committee, int followers, params View[] reached) =>
        (restoredAt is { } floor
            ? Names(floor) && View > floor
            : !IsExact || (NeedsIntactReplicas(committee) && followers >= committee.OneHonest))
        && !(IsExact && Array.Exists(reached, view => view > From.View && view < FirstView));

    /// <summary>The id of the history that this decision begins. A decision works once, so the id is new (proofs/Restores.dfy).</summary>
    internal Digest HistoryAfter(Digest previous) => Digest.Of([.. "hotstuff/history/1"u8, .. previous.ToArray(), .. Encode()]);

    /// <summary>Consumes an unverified decision from untrusted bytes; null if absent.</summary>
    public static Salvage? TryRead(ref ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        if (reader.Take(reader.Byte()) is not [.. var tag, ((byte)'1' or (byte)'2') and var version])
            return null;
        var isExact = tag.SequenceEqual(ExactTag);
        if (!isExact && !tag.SequenceEqual(Tag))
            return null;
        var view = new View(reader.Int64());
        if ((version == '1' ? RestoreList.Empty : RestoreList.TryRead(ref reader)) is not { } restores || reader.Failed)
            return null;
        var rest = encoded[reader.Position..];
        if (CertificateCodec.TryRead(ref rest) is not { } from)
            return null;
        encoded = rest;
        return new Salvage(view, from) { IsExact = isExact, Restores = restores };
    }
}

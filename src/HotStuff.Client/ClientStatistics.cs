namespace HotStuff.Client;

/// <summary>A client's counters since it connected.</summary>
/// <param name="Connected">Replicas connected now.</param>
/// <param name="SegmentsSent">Batches sent for the first time.</param>
/// <param name="Resends">Batches resent.</param>
/// <param name="RepliesCounted">Replies verified and counted.</param>
/// <param name="RepliesNotNeeded">Replies skipped unverified: already decided, or from another epoch.</param>
/// <param name="BadSignatures">Replies dropped for an invalid signature or invalid results.</param>
/// <param name="Disagreements">Results that differed from another replica's for the same command.</param>
/// <param name="Rejections">Batches that a replica rejected.</param>
/// <param name="Malformed">Unreadable messages; each closed a connection.</param>
public sealed record ClientStatistics(
    int Connected,
    long SegmentsSent,
    long Resends,
    long RepliesCounted,
    long RepliesNotNeeded,
    long BadSignatures,
    long Disagreements,
    long Rejections,
    long Malformed);

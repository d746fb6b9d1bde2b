using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>One replica's answer to a proposed epoch.</summary>
/// <param name="Replica">The replica.</param>
/// <param name="IsReached">Whether it answered.</param>
/// <param name="Problem">Why it did not answer, or why the epoch cannot begin, such as missing approvals; null if accepted.</param>
public sealed record ProposalAnswer(ReplicaId Replica, bool IsReached, string? Problem);

using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// The peers that a replica treats as observers: nodes that follow the chain and never vote (docs/internals/recovery-and-epochs.md,
/// "Observers"). Together they get the resources of one other peer. They have nothing to do with <see cref="Observer"/>, which records
/// events.
/// </summary>
/// <param name="all">Includes removed observers, whose messages may still arrive.</param>
/// <param name="count">The number of observers in the latest epoch.</param>
internal sealed class ObserverNodes(ImmutableHashSet<ReplicaId> all, int count)
{
    /// <summary>The maximum number of observers in an epoch.</summary>
    public const int Max = 16;

    public static ObserverNodes None { get; } = new([], 0);

    /// <summary>The number of equal parts into which the observers' share is divided.</summary>
    public int Parts { get; } = Math.Max(1, count);

    public bool Contains(ReplicaId peer) => all.Contains(peer);
}

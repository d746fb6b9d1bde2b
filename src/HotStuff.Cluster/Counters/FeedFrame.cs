using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// A replica's recent activity and current state, for the live page. Its plain values map directly to JSON. It is unsigned and for display
/// only.
/// </summary>
internal sealed record FeedFrame
{
    /// <summary>Limit of occurrences per frame. Rare ones are preferred; dropped ones count as <see cref="Omitted"/>.</summary>
    public const int MaxOccurrences = 64;

    /// <summary>The replica, 0 to n-1.</summary>
    public required int Replica { get; init; }

    /// <summary>The frame number since the process started.</summary>
    public required long Sequence { get; init; }

    /// <summary>
    /// When the frame was created, in milliseconds: since 1970 by the replica's clock, or since the start of a simulation.
    /// </summary>
    public required double At { get; init; }

    /// <summary>Milliseconds covered, ending at <see cref="At"/>.</summary>
    public required double Span { get; init; }

    /// <summary>The view the replica is in.</summary>
    public required long View { get; init; }

    /// <summary>The leader of that view.</summary>
    public required int Leader { get; init; }

    /// <summary>The height of the last committed block.</summary>
    public required long Committed { get; init; }

    /// <summary>The view of the lock.</summary>
    public required long LockedView { get; init; }

    /// <summary>The view of the highest quorum certificate.</summary>
    public required long HighQcView { get; init; }

    /// <summary>Number of pending commands.</summary>
    public required long Pending { get; init; }

    /// <summary>Views that a quorum timed out since the replica started.</summary>
    public required long Timeouts { get; init; }

    /// <summary>Commands executed since the replica started.</summary>
    public long Commands { get; init; }

    /// <summary>Blocks committed since the replica started.</summary>
    public long Blocks { get; init; }

    /// <summary>Inputs rejected since the replica started.</summary>
    public long Refused { get; init; }

    /// <summary>Pieces of evidence that the replica holds.</summary>
    public int Evidence { get; init; }

    /// <summary>Number of authenticated peers.</summary>
    public int Peers { get; init; }

    /// <summary>Whether an operator paused the replica.</summary>
    public bool Paused { get; init; }

    /// <summary>Whether the replica waits for nothing, so that its view cannot time out.</summary>
    public bool Idle { get; init; }

    /// <summary>The occurrences, oldest first.</summary>
    public IReadOnlyList<FeedOccurrence> Occurrences { get; init; } = [];

    /// <summary>Number of dropped occurrences.</summary>
    public long Omitted { get; init; }
}

/// <summary>An <see cref="Occurrence"/> in a feed frame.</summary>
/// <param name="At">The time, in the same form as <see cref="FeedFrame.At"/>.</param>
/// <param name="Kind">The <see cref="OccurrenceKind"/> in camel case: <c>viewChanged</c>.</param>
/// <param name="View">The view that the occurrence concerns.</param>
/// <param name="Other">The other replica involved; null for none or all.</param>
/// <param name="Block">The first eight hex digits of the block's hash; null: none.</param>
/// <param name="Parent">The parent's hash prefix for proposals; otherwise null.</param>
/// <param name="Height">The block's height; null: not known.</param>
/// <param name="Count">The number of commands; 0 if there are none.</param>
/// <param name="Phase">The phase of a vote or certificate in camel case where the protocol has several; otherwise null.</param>
internal sealed record FeedOccurrence(
    double At,
    string Kind,
    long View,
    int? Other = null,
    string? Block = null,
    string? Parent = null,
    long? Height = null,
    int Count = 0,
    string? Phase = null);

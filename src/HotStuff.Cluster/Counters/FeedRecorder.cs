using System.Collections.Immutable;
using System.Text.Json;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Collects a replica's occurrences into frames. Common and rare occurrences have separate buffers, so that successful views cannot hide a
/// failed one. Not thread-safe: the <see cref="ConsensusActor"/> or a simulated replica owns it. Times are as in
/// <see cref="FeedFrame.At"/>.
/// </summary>
internal sealed class FeedRecorder(ReplicaId replica)
{
    private const int Kept = FeedFrame.MaxOccurrences / 2;

    private readonly Observer _observer = new();
    private readonly Queue<(long Order, FeedOccurrence Occurrence)> _usual = [];
    private readonly Queue<(long Order, FeedOccurrence Occurrence)> _rare = [];
    private long _order;
    private long _omitted;
    private long _frames;
    private double _since;

    /// <summary>Records the occurrences of an event and its effects.</summary>
    public void Note(double at, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        foreach (var occurrence in _observer.See(happened, effects))
        {
            var kept = IsUsual(occurrence.Kind) ? _usual : _rare;
            if (kept.Count == Kept)
            {
                kept.Dequeue();
                _omitted++;
            }

            kept.Enqueue((_order++, Describe(at, occurrence)));
        }
    }

    /// <summary>Starts a new frame and discards earlier occurrences.</summary>
    public void Begin(double at)
    {
        _usual.Clear();
        _rare.Clear();
        _omitted = 0;
        _since = at;
    }

    /// <summary>Returns the current frame and starts the next.</summary>
    public FeedFrame Take(double at, ProtocolStatus status)
    {
        var frame = new FeedFrame
        {
            Replica = replica.Index,
            Sequence = _frames++,
            At = at,
            Span = at - _since,
            View = status.View.Number,
            Leader = status.Leader.Index,
            Committed = status.Committed.Number,
            LockedView = status.LockedView.Number,
            HighQcView = status.HighQcView.Number,
            Pending = status.PendingCommands,
            Timeouts = status.Timeouts,
            Idle = status.IsIdle,
            Occurrences = [.. _usual.Concat(_rare).OrderBy(one => one.Order).Select(one => one.Occurrence)],
            Omitted = _omitted,
        };
        Begin(at);
        return frame;
    }

    /// <summary>Whether the kind occurs in every successful view.</summary>
    private static bool IsUsual(OccurrenceKind kind) =>
        kind is OccurrenceKind.Entered or OccurrenceKind.Proposed or OccurrenceKind.ProposalHeard or OccurrenceKind.Voted
        or OccurrenceKind.VoteHeard or OccurrenceKind.Certified or OccurrenceKind.Locked or OccurrenceKind.Committed;

    private static FeedOccurrence Describe(double at, Occurrence occurrence) => new(
        at,
        JsonNamingPolicy.CamelCase.ConvertName(occurrence.Kind.ToString()),
        occurrence.View.Number,
        occurrence.Other?.Index,
        Short(occurrence.Block),
        Short(occurrence.Parent),
        occurrence.Height == Height.Genesis ? null : occurrence.Height.Number,
        occurrence.Count,
        occurrence.Phase == Phase.Generic ? null : JsonNamingPolicy.CamelCase.ConvertName(occurrence.Phase.ToString()));

    private static string? Short(BlockId? block) => block?.ToString()[..8];
}

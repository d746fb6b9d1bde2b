using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>How a peer receives blocks.</summary>
internal enum PeerLanes
{
    /// <summary>The peer is not connected.</summary>
    Absent,

    /// <summary>The peer does not support lanes, and gets full blocks.</summary>
    Whole,
    Reads,
}

/// <summary>The time, the links and the output that all parts of dissemination share. Kept across epochs.</summary>
/// <param name="self">This replica.</param>
/// <param name="spreadAbove">The bytes that this replica's link sends in <see cref="ThresholdTime"/>.</param>
internal sealed class LaneContext(ReplicaId self, long spreadAbove)
{
    /// <summary>The dissemination threshold is taken to be the number of bytes that this replica's link sends in this time.</summary>
    public static readonly TimeSpan ThresholdTime = TimeSpan.FromMilliseconds(8);

    /// <summary>The upper bound on any wait for a lane, in view timeouts.</summary>
    public const int MaxWaitTimeouts = 16;

    private readonly ImmutableArray<Effect>.Builder _effects = ImmutableArray.CreateBuilder<Effect>();

    public ReplicaId Self => self;

    /// <summary>The validators of the current epoch.</summary>
    public required Committee Committee { get; set; }

    /// <summary>The monotonic time of the current input.</summary>
    public TimeSpan Now { get; set; }

    /// <summary>The current view timeout.</summary>
    public required TimeSpan Timeout { get; set; }

    /// <summary>The connected peers.</summary>
    public IReadOnlyDictionary<ReplicaId, PeerLanes> Links { get; set; } = ImmutableDictionary<ReplicaId, PeerLanes>.Empty;

    public PeerLanes LinkTo(ReplicaId peer) => Links.GetValueOrDefault(peer);

    public bool Reads(ReplicaId peer) => LinkTo(peer) == PeerLanes.Reads && Committee.Contains(peer);

    /// <summary>Whether sending a payload to all peers takes more bytes than the dissemination threshold.</summary>
    public bool IsLarge(long payload) => payload * (Committee.Size - 1) > spreadAbove;

    /// <summary>The time in which a link sends a payload to all peers.</summary>
    public TimeSpan LinkTime(long payload) => ThresholdTime * ((double)payload * (Committee.Size - 1) / Math.Max(spreadAbove, 1024));

    /// <summary>A number of view timeouts plus the link time of a payload, up to <see cref="MaxWaitTimeouts"/>.</summary>
    public TimeSpan WaitFor(int timeouts, long payload) => Timeout * Math.Min(timeouts + (LinkTime(payload) / Timeout), MaxWaitTimeouts);

    public void Send(ReplicaId to, DisseminationMessage message) => Add(new Effect.Disseminate(to, message));

    public void Add(Effect effect) => _effects.Add(effect);

    public ImmutableArray<Effect> Drain() => _effects.Count == 0 ? [] : _effects.DrainToImmutable();
}

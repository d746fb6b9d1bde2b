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
/// <param name="spreadAbove">The most bytes that this replica's link sends in <see cref="ThresholdTime"/>.</param>
internal sealed class LaneContext(ReplicaId self, long spreadAbove)
{
    /// <summary>The dissemination threshold is taken to be the number of bytes that this replica's link sends in this time.</summary>
    public static readonly TimeSpan ThresholdTime = TimeSpan.FromMilliseconds(8);

    /// <summary>The upper bound on any wait for a lane, in view timeouts.</summary>
    public const int MaxWaitTimeouts = 16;

    // Half of the default view timeout.
    private static readonly TimeSpan MaxBroadcast = TimeSpan.FromMilliseconds(125);

    // Bridges the gaps between a gateway's batches.
    private static readonly TimeSpan StaysFull = TimeSpan.FromSeconds(10);

    private readonly ImmutableArray<Effect>.Builder _effects = ImmutableArray.CreateBuilder<Effect>();
    private TimeSpan _fullUntil;

    public ReplicaId Self => self;

    /// <summary>The validators of the current epoch.</summary>
    public required Committee Committee { get; set; }

    /// <summary>The monotonic time of the current input.</summary>
    public TimeSpan Now { get => Queues.Now; set => Queues.Now = value; }

    public SendQueues Queues { get; } = new();

    public ProvenSpeed Speed { get; } = new();

    /// <summary>The current view timeout.</summary>
    public required TimeSpan Timeout { get; set; }

    /// <summary>Whether this replica has voted in the current view or the one before.</summary>
    public bool IsVoting { get; set; }

    /// <summary>The connected peers.</summary>
    public IReadOnlyDictionary<ReplicaId, PeerLanes> Links { get; set; } = ImmutableDictionary<ReplicaId, PeerLanes>.Empty;

    /// <summary>Whether this replica's lane has recently had to wait for the links to a quorum.</summary>
    public bool AreLinksFull => Now < _fullUntil;

    private double ConfiguredSpeed => Math.Max(spreadAbove, 1024) / ThresholdTime.TotalSeconds;

    public PeerLanes LinkTo(ReplicaId peer) => Links.GetValueOrDefault(peer);

    public bool Reads(ReplicaId peer) => LinkTo(peer) == PeerLanes.Reads && Committee.Contains(peer);

    /// <summary>The backlog of the slowest link that a quorum needs. Faulty peers cannot raise it by not reading.</summary>
    public SendBacklog BacklogToQuorum()
    {
        if (Queues.Read is null)
            return default;
        return Committee.Validators.Where(Reads).Select(Queues.To)
            .OrderBy(backlog => (backlog.Age, backlog.Bytes)).Take(Committee.Quorum - 1).LastOrDefault();
    }

    /// <summary>Whether a payload should be disseminated instead of being sent to all peers by a leader.</summary>
    public bool IsLarge(long payload) => payload * (Committee.Size - 1) > spreadAbove || MayDelayView(payload);

    /// <summary>How long the send queues take for a payload. A low threshold must not slow down the lane, so it plays no part.</summary>
    public TimeSpan SendTime(long payload) => TimeAt(Speed.At(Now), payload);

    /// <summary>Whether a view might time out if its leader sent more than this payload to all peers.</summary>
    public bool MayDelayView(long payload) => SendTime(payload) > MaxBroadcast;

    /// <summary>The time in which a link sends a payload to all peers, at the lower of the proven and the configured speed.</summary>
    public TimeSpan MaxLinkTime(long payload) => TimeAt(Math.Min(Speed.At(Now), ConfiguredSpeed), payload);

    /// <summary>
    /// The time to allow for sending a payload to all peers. Faulty replicas can use it up, so it follows the configured speed unless this
    /// replica's own links are full.
    /// </summary>
    public TimeSpan LinkTime(long payload) => AreLinksFull ? MaxLinkTime(payload) : TimeAt(ConfiguredSpeed, payload);

    public void NoteFull() => _fullUntil = Now + StaysFull;

    /// <summary>A number of view timeouts plus a time on the link, up to <see cref="MaxWaitTimeouts"/>.</summary>
    public TimeSpan WaitFor(int timeouts, TimeSpan onLink) => Timeout * Math.Min(timeouts + (onLink / Timeout), MaxWaitTimeouts);

    public void Send(ReplicaId to, DisseminationMessage message) => Add(new Effect.Disseminate(to, message));

    public void Add(Effect effect) => _effects.Add(effect);

    public ImmutableArray<Effect> Drain() => _effects.Count == 0 ? [] : _effects.DrainToImmutable();

    private TimeSpan TimeAt(double bytesPerSecond, long payload) => TimeSpan.FromSeconds(payload * (Committee.Size - 1) / bytesPerSecond);
}

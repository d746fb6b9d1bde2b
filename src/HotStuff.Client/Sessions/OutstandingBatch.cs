using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>A batch with undecided commands. Times are TimeProvider timestamps.</summary>
internal sealed class OutstandingBatch(long firstSequence, int count, Submit message, long createdAt)
{
    // The copies that had to wait in a send queue.
    private Dictionary<ReplicaLink, QueuePosition>? _queued;

    public long FirstSequence { get; } = firstSequence;

    public int Count { get; } = count;

    public int Undecided { get; set; } = count;

    /// <summary>Always the same commands, signed again before they expire.</summary>
    public Submit Message { get; set; } = message;

    /// <summary>The commands' digest; zero if they are unsigned.</summary>
    public Digest Commands { get; init; }

    /// <summary>The last height at which a block may order the commands.</summary>
    public Height ValidUntil { get; set; } = new(long.MaxValue);

    public long CreatedAt { get; } = createdAt;

    /// <summary>The replica that received the latest copy not marked as a retry; null before the first send.</summary>
    public ReplicaLink? Gateway { get; set; }

    public GatewayLatency.Assignment? Assignment { get; set; }

    /// <summary>When to send the batch to a new gateway; null while its gateway holds it.</summary>
    public long? NeedsGatewayAt { get; set; } = createdAt;

    /// <summary>Start of the current wait for an answer.</summary>
    public long SentAt { get; set; }

    /// <summary>
    /// The <see cref="RetryTimer.MinLatency"/> when the batch was first retried, or had to wait for its turn. Higher latencies do not count
    /// for it: they come from batches that were lost with it, so each recovered batch would make the rest wait longer.
    /// </summary>
    public TimeSpan? LatencyAtTimeout { get; set; }

    /// <summary>How many times the batch has timed out.</summary>
    public int Timeouts { get; set; }

    public bool WasBackoffReset { get; set; }

    /// <summary>How many times a gateway has rejected the batch.</summary>
    public int Postponements { get; set; }

    /// <summary>The number of recipients after the latest timeout.</summary>
    public int Copies { get; set; } = 1;

    public long BytesInFlight => (long)Copies * Message.Batch.Length;

    /// <summary>What the batch occupies of the congestion window.</summary>
    public long ChargedBytes { get; set; }

    /// <summary>What all batches occupied of the congestion window at the first send.</summary>
    public long LoadAtSend { get; set; }

    public bool WasOverloaded { get; set; }

    /// <summary>Whether the batch exceeded the overall timeout. Retries continue, to avoid a sequence gap.</summary>
    public bool HasTimedOut { get; set; }

    /// <summary>The client's epoch at the first send.</summary>
    public Epoch SentIn { get; set; }

    /// <summary>Committee positions that rejected the batch permanently.</summary>
    public ReplicaSet RefusedBy;

    /// <summary>The client's executed height when it sent the batch. A replica below it may not know the session's grant.</summary>
    public Height SentAfter { get; set; }

    /// <summary>The latest denial of each committee position that would not order the batch; null before the first.</summary>
    public Dictionary<int, (string Reason, bool IsFinal)>? Denials { get; set; }

    public bool TrySendTo(ReplicaLink gateway) => TrySend(gateway, Message);

    /// <summary>Sends a copy that is marked as a retry. A copy that is still in the link's send queue stands in for it.</summary>
    public bool TryRetryAt(ReplicaLink link) =>
        (_queued?.GetValueOrDefault(link) is { } position && link.Sender?.Holds(position) == true)
        || TrySend(link, new Submit { Batch = Message.Batch, Retry = true });

    private bool TrySend(ReplicaLink link, Submit message)
    {
        if (!link.TrySubmit(message))
            return false;
        if (link.Sender is { QueuedBytes: > 0 } sender)
            (_queued ??= [])[link] = sender.End;
        return true;
    }
}

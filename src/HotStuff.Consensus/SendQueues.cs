namespace HotStuff.Consensus;

/// <summary>What waits to be written to one peer's connection.</summary>
/// <param name="Bytes">The size of all waiting messages.</param>
/// <param name="Age">How long the oldest has waited.</param>
/// <param name="HasUrgent">Whether messages with the priority of votes are among them.</param>
internal readonly record struct SendBacklog(long Bytes, TimeSpan Age, bool HasUrgent);

/// <summary>The host's send queues, which the protocol reads like a clock, so that it repeats nothing that has not left yet.</summary>
internal sealed class SendQueues
{
    /// <summary>Null for a host whose messages leave at once.</summary>
    public Func<ReplicaId, SendBacklog>? Read { get; set; }

    /// <summary>The monotonic time of the current input.</summary>
    public TimeSpan Now { get; set; }

    public SendBacklog To(ReplicaId peer) => Read?.Invoke(peer) ?? default;

    /// <summary>Whether every message that was queued for a peer up to this time has left.</summary>
    public bool HasSent(ReplicaId peer, TimeSpan upTo) => To(peer) is var backlog && (backlog.Bytes == 0 || Now - backlog.Age > upTo);
}

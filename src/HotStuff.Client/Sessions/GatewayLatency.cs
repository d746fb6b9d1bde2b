namespace HotStuff.Client.Sessions;

/// <summary>Measures how long one gateway's batches take. Not thread-safe.</summary>
/// <remarks>A gateway is charged for a batch until the batch is answered or moves to another gateway, whatever the cause.</remarks>
internal sealed class GatewayLatency
{
    private readonly Queue<Assignment> _assigned = new();
    private long _latest;
    private long _validUntil;

    public Assignment Assign(long now)
    {
        var assignment = new Assignment(now);
        _assigned.Enqueue(assignment);
        return assignment;
    }

    /// <summary>Records the batch's latency. The sample stays valid for <paramref name="validity"/> times that latency.</summary>
    public void End(Assignment assignment, long now, int validity)
    {
        assignment.HasEnded = true;
        while (_assigned.TryPeek(out var oldest) && oldest.HasEnded)
            _assigned.Dequeue();
        _latest = now - assignment.Since;
        _validUntil = now + (validity * _latest);
    }

    /// <summary>The latest valid sample, or the age of the oldest batch in flight if that is larger. In timestamp units.</summary>
    /// <remarks>
    /// A sample expires only with the gateway's first reply after the validity period, so a hung gateway stays marked as slow.
    /// </remarks>
    public long Current(long now, long repliedAt) =>
        Math.Max(repliedAt < _validUntil ? _latest : 0, _assigned.TryPeek(out var oldest) ? now - oldest.Since : 0);

    /// <summary>The period during which the gateway is responsible for one batch.</summary>
    public sealed class Assignment(long since)
    {
        public long Since => since;

        public bool HasEnded { get; set; }
    }
}

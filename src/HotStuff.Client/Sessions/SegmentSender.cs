namespace HotStuff.Client.Sessions;

/// <summary>Sends batches, and retries them until they are answered. Not thread-safe.</summary>
/// <remarks>
/// One replica, the batch's gateway, is responsible for disseminating it. All other copies are marked as retries, which replicas answer
/// from their client table or delay. So a retry uses little bandwidth between replicas. The rules:
/// <list type="bullet">
/// <item>Each timeout doubles the next timeout and the number of recipients.</item>
/// <item>No batch times out before the bytes in flight have had time to drain. No send queue gets a retry while it holds a copy.</item>
/// <item>If the gateway disconnects, another takes over at once. In a new epoch, every replica gets a retry at once.</item>
/// <item>If the gateway rejects the batch, another takes over after the wait that the rejection asks for.</item>
/// </list>
/// </remarks>
internal sealed class SegmentSender(ClientOptions options, LinkPool links, TickTimer ticks)
{
    // Keeps a batch that all replicas reject from being resent in a tight loop.
    private static readonly TimeSpan MinPostponement = TimeSpan.FromMilliseconds(10);

    private readonly TimeProvider _time = options.TimeProvider;
    private readonly RetryTimer _timer = new(options);
    private readonly List<PendingSegment> _pending = [];
    private readonly List<PendingSegment> _new = [];
    private readonly CongestionWindow _congestion = new(options);

    // The sum of PendingSegment.ChargedBytes.
    private long _chargedBytes;

    // When the newest of the answered batches was created.
    private long _newestAnswered;

    public long Sent { get; private set; }

    public long Resends { get; private set; }

    /// <summary>The number of unanswered batches at the last tick.</summary>
    public int InFlight { get; private set; }

    /// <inheritdoc cref="RetryTimer.MinLatency"/>
    public TimeSpan MinLatency => _timer.MinLatency;

    /// <inheritdoc cref="RetryTimer.MaxLatency"/>
    public TimeSpan MaxLatency => _timer.MaxLatency;

    /// <summary>The unused part of the <see cref="CongestionWindow"/>; negative if it is exceeded.</summary>
    public long FreeBytes => _congestion.Bytes - _chargedBytes;

    public ClientIdentity? Identity { get; set; }

    private IEnumerable<PendingSegment> Unanswered => _pending.Where(segment => segment.Undecided > 0);

    public void Add(PendingSegment segment)
    {
        _pending.Add(segment);
        _new.Add(segment);
        Charge(segment, segment.BytesInFlight);
        ticks.TickSoon();
    }

    public void SendNew()
    {
        foreach (var segment in _new)
        {
            // Skip a batch that SendDue has sent already.
            if (segment.Gateway is null)
                SendToGateway(segment);
        }

        _new.Clear();
    }

    /// <summary>Sends the batches that are due, oldest first.</summary>
    public void SendDue()
    {
        if (_pending.Count == 0)
            return;
        ticks.TickSoon();
        var now = _time.GetTimestamp();
        var drain = _congestion.TimeToDrain(Unanswered.Sum(segment => segment.BytesInFlight));
        var (slow, isBusy) = (links.SlowGateways(now), links.Current.AreTransferring());
        foreach (var segment in Unanswered)
        {
            if (segment.NeedsGatewayAt <= now)
                SendToGateway(segment);
            else if (segment.NeedsGatewayAt is null && IsOverdue(segment, now, drain, isBusy))
                Retry(segment);

            // A faulty gateway must not fill the window by sitting on batches. It gets no new ones while it is slow.
            Charge(segment, segment is { Timeouts: 0, Gateway: { } gateway } && slow.Contains(gateway) ? 0 : segment.BytesInFlight);
        }
    }

    /// <summary>Records the latency of a batch whose commands are all decided.</summary>
    public void Answered(PendingSegment segment)
    {
        var latency = _time.GetElapsedTime(segment.CreatedAt);
        _timer.RecordLatency(latency);
        // A batch that failed with its session says nothing about the network.
        if (_pending.Count > 0)
            _congestion.Record(segment.Message.Segment.Length, segment.LoadAtSend, latency);
        _newestAnswered = Math.Max(_newestAnswered, segment.CreatedAt);
        Charge(segment, 0);
        EndAssignment(segment);
    }

    /// <summary>Moves the batches of a disconnected gateway to others.</summary>
    public void Reroute(ReplicaLink lost)
    {
        foreach (var segment in Unanswered.Where(segment => segment.Gateway == lost))
            SendToGateway(segment);
    }

    /// <summary>
    /// Call it after a reconnect, because the timeouts may have come from a dead connection and not from congestion. It works once for each
    /// batch, so a replica that keeps reconnecting cannot prevent the backoff.
    /// </summary>
    public void ResetBackoff()
    {
        foreach (var segment in Unanswered.Where(segment => segment is { Timeouts: > 1, WasBackoffReset: false }))
            (segment.Timeouts, segment.WasBackoffReset) = (0, true);
    }

    /// <summary>Schedules a batch for another gateway if its current gateway has rejected it. Only the first rejection counts.</summary>
    public bool TryPostpone(PendingSegment segment, ReplicaLink from, TimeSpan retryAfter)
    {
        if (segment.Gateway != from || segment.NeedsGatewayAt is not null)
            return false;
        // Back off only when every replica may have had its turn, so that faulty ones cannot cause it.
        var backoff = MinPostponement.TotalSeconds * Math.Pow(2, ++segment.Postponements - links.Current.Committee.Size);
        var wanted = Math.Max(retryAfter.TotalSeconds, backoff);
        var wait = Math.Max(MinPostponement.TotalSeconds, Math.Min(wanted, options.ResendAfter.TotalSeconds));
        segment.NeedsGatewayAt = _time.GetTimestamp() + (long)(wait * _time.TimestampFrequency);
        return true;
    }

    /// <summary>Forgets the rejections of the previous epoch, whose limits and committee positions no longer apply.</summary>
    public void ClearRejections()
    {
        foreach (var segment in _pending)
            (segment.RefusedBy, segment.Denials) = (default, null);
    }

    /// <summary>Retries the batches of earlier epochs at a replica in the client's epoch: its earlier answers no longer count.</summary>
    public void ResendTo(ReplicaLink link)
    {
        // A replica that is behind gets its copies when it enters the epoch.
        if (link.ClaimedEpoch < links.Current.Epoch)
            return;
        foreach (var segment in Unanswered.Where(segment => segment.Gateway is not null && segment.SentIn < links.Current.Epoch))
        {
            if (segment.TryRetryAt(link))
                Resends++;
        }
    }

    /// <summary>Returns batches that newly exceeded the overall timeout. Retries continue, to avoid a sequence gap.</summary>
    public IReadOnlyList<PendingSegment> TakeTimedOut()
    {
        _pending.RemoveAll(segment => segment.Undecided == 0);
        InFlight = _pending.Count;
        var old = _pending.FindAll(segment => !segment.HasTimedOut && _time.GetElapsedTime(segment.CreatedAt) >= options.OverallTimeout);
        foreach (var segment in old)
            segment.HasTimedOut = true;
        return old;
    }

    public IReadOnlyList<PendingSegment> TakeAll()
    {
        PendingSegment[] all = [.. _pending];
        _pending.Clear();
        _new.Clear();
        return all;
    }

    private void SendToGateway(PendingSegment segment)
    {
        var (now, isFirst) = (_time.GetTimestamp(), segment.Gateway is null);
        if (!isFirst)
            Identity?.Refresh(segment);
        if (links.Send(segment.TrySendTo, copies: 1, segment.Gateway, toProposer: isFirst && IsAlone(segment)) is not { } gateway)
        {
            segment.NeedsGatewayAt = now;
            return;
        }

        if (isFirst)
        {
            segment.SentIn = links.Current.Epoch;
            segment.LoadAtSend = _chargedBytes;
            Sent++;
        }
        else
        {
            Resends++;
        }

        EndAssignment(segment);
        segment.Gateway = gateway;
        segment.Assignment = gateway.Latency.Assign(now);
        segment.NeedsGatewayAt = null;
        segment.SentAt = now;
    }

    private bool IsOverdue(PendingSegment segment, long now, TimeSpan drain, bool isBusy)
    {
        var (waited, timeout) = (_time.GetElapsedTime(segment.SentAt, now), _timer.TimeoutAfter(segment.Timeouts));
        // On busy links the results may be in transit, and a retry would repeat them. A much later batch's results rule that out.
        return waited >= timeout && waited >= drain
            && (!isBusy || waited >= options.OverallTimeout / 2 || _time.GetElapsedTime(segment.SentAt, _newestAnswered) >= timeout / 2);
    }

    private void Retry(PendingSegment segment)
    {
        Identity?.Refresh(segment);
        var copies = (int)Math.Min(Math.Pow(2, segment.Timeouts + 1), links.Current.Committee.Size);
        if (links.Send(segment.TryRetryAt, copies, segment.Gateway, toProposer: false) is null)
            return;
        Resends++;
        segment.Timeouts++;
        segment.Copies = copies;
        segment.SentAt = _time.GetTimestamp();
    }

    private void Charge(PendingSegment segment, long bytes)
    {
        _chargedBytes += bytes - segment.ChargedBytes;
        segment.ChargedBytes = bytes;
    }

    private void EndAssignment(PendingSegment segment)
    {
        if (segment is { Gateway: { } gateway, Assignment: { } assignment })
            gateway.Latency.End(assignment, _time.GetTimestamp(), links.SampleValidity);
    }

    /// <summary>
    /// Whether no other batch is in flight. The next proposer is then idle, and sending to it saves a message. Under load the proposer
    /// changes before a batch arrives, so the replicas share the work.
    /// </summary>
    private bool IsAlone(PendingSegment segment) => _pending.TrueForAll(other => other == segment || other.Undecided == 0);
}

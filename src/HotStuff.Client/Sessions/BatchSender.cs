namespace HotStuff.Client.Sessions;

/// <summary>Sends batches, and retries them until they are answered. Not thread-safe.</summary>
/// <remarks>
/// One replica, the batch's gateway, is responsible for disseminating it. All other copies are marked as retries, which replicas answer
/// from their client table or delay. So a retry uses little bandwidth between replicas. The rules:
/// <list type="bullet">
/// <item>Each timeout doubles the next timeout and the number of recipients.</item>
/// <item>No batch times out before the bytes in flight have had time to drain. No send queue gets a retry while it holds a copy.</item>
/// <item>While f+1 gateways are late, only the oldest batches are retried, and more as the retries are answered. Retrying all at once
/// would keep congested links from recovering.</item>
/// <item>If the gateway disconnects, another takes over at once. In a new epoch, every replica gets a retry at once.</item>
/// <item>If the gateway rejects the batch, another takes over after the wait that the rejection asks for.</item>
/// </list>
/// </remarks>
internal sealed class BatchSender(ClientOptions options, LinkPool links, TickTimer ticks)
{
    // Keeps a batch that all replicas reject from being resent in a tight loop.
    private static readonly TimeSpan MinPostponement = TimeSpan.FromMilliseconds(10);

    private readonly TimeProvider _time = options.TimeProvider;
    private readonly RetryTimer _timer = new(options);
    private readonly List<OutstandingBatch> _pending = [];
    private readonly List<OutstandingBatch> _new = [];
    private readonly CongestionWindow _congestion = new(options);

    // The sum of OutstandingBatch.ChargedBytes.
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

    public IEnumerable<OutstandingBatch> Unanswered => _pending.Where(batch => batch.Undecided > 0);

    public void Add(OutstandingBatch batch)
    {
        _pending.Add(batch);
        _new.Add(batch);
        Charge(batch, batch.BytesInFlight);
        _congestion.RecordSend(_chargedBytes);
        ticks.TickSoon();
    }

    public void SendNew()
    {
        foreach (var batch in _new)
        {
            // Skip a batch that SendDue has sent already.
            if (batch.Gateway is null)
                SendToGateway(batch);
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
        var inFlight = Unanswered.Sum(batch => batch.BytesInFlight);
        var isCongested = IsHonestGatewayLate(now);
        if (isCongested)
            _congestion.DropUnused(inFlight);
        else
            _congestion.ResetRetries();
        var olderBytes = 0L;
        var drain = _congestion.TimeToDrain(inFlight);
        var (slow, isBusy) = (links.SlowGateways(now), links.Current.AreTransferring());
        foreach (var batch in Unanswered)
        {
            if (batch.NeedsGatewayAt <= now)
                SendToGateway(batch);
            else if (isCongested && olderBytes >= _congestion.RetryBytes)
                batch.LatencyAtTimeout ??= HasExpired(batch, now) ? MinLatency : null;
            else if (batch.NeedsGatewayAt is null && IsOverdue(batch, now, drain, isBusy))
                Retry(batch);
            olderBytes += batch.Message.Batch.Length;

            // A faulty gateway must not fill the window by sitting on batches. It gets no new ones while it is slow.
            Charge(batch, batch is { Timeouts: 0, Gateway: { } gateway } && slow.Contains(gateway) ? 0 : batch.BytesInFlight);
        }
    }

    /// <summary>Records the latency of a batch whose commands are all decided.</summary>
    public void Answered(OutstandingBatch batch)
    {
        var latency = _time.GetElapsedTime(batch.CreatedAt);
        _timer.RecordLatency(latency);
        // A batch that failed with its session says nothing about the network.
        if (_pending.Count > 0)
            _congestion.Record(batch.Message.Batch.Length, batch.LoadAtSend, latency);
        if (batch.Timeouts > 0)
            _congestion.RecordRetry(batch.Message.Batch.Length, _time.GetElapsedTime(batch.SentAt));
        _newestAnswered = Math.Max(_newestAnswered, batch.CreatedAt);
        Charge(batch, 0);
        EndAssignment(batch);
    }

    /// <summary>Moves the batches of a disconnected gateway to others.</summary>
    public void Reroute(ReplicaLink lost)
    {
        foreach (var batch in Unanswered.Where(batch => batch.Gateway == lost))
            SendToGateway(batch);
    }

    /// <summary>
    /// Call it after a reconnect, because the timeouts may have come from a dead connection and not from congestion. It works once for each
    /// batch, so a replica that keeps reconnecting cannot prevent the backoff.
    /// </summary>
    public void ResetBackoff()
    {
        foreach (var batch in Unanswered.Where(batch => batch is { Timeouts: > 1, WasBackoffReset: false }))
            (batch.Timeouts, batch.WasBackoffReset) = (0, true);
    }

    /// <summary>Schedules a batch for another gateway if its current gateway has rejected it. Only the first rejection counts.</summary>
    public bool TryPostpone(OutstandingBatch batch, ReplicaLink from, TimeSpan retryAfter)
    {
        if (batch.Gateway != from || batch.NeedsGatewayAt is not null)
            return false;
        // Back off only when every replica may have had its turn, so that faulty ones cannot cause it.
        var backoff = MinPostponement.TotalSeconds * Math.Pow(2, ++batch.Postponements - links.Current.Committee.Size);
        var wanted = Math.Max(retryAfter.TotalSeconds, backoff);
        var wait = Math.Max(MinPostponement.TotalSeconds, Math.Min(wanted, options.ResendAfter.TotalSeconds));
        batch.NeedsGatewayAt = _time.GetTimestamp() + (long)(wait * _time.TimestampFrequency);
        return true;
    }

    /// <summary>Forgets the rejections of the previous epoch, whose limits and committee positions no longer apply.</summary>
    public void ClearRejections()
    {
        foreach (var batch in _pending)
            (batch.RefusedBy, batch.Denials) = (default, null);
    }

    /// <summary>Retries the batches of earlier epochs at a replica in the client's epoch: its earlier answers no longer count.</summary>
    public void ResendTo(ReplicaLink link)
    {
        // A replica that is behind gets its copies when it enters the epoch.
        if (link.ClaimedEpoch < links.Current.Epoch)
            return;
        foreach (var batch in Unanswered.Where(batch => batch.Gateway is not null && batch.SentIn < links.Current.Epoch))
        {
            if (batch.TryRetryAt(link))
                Resends++;
        }
    }

    /// <summary>Returns batches that newly exceeded the overall timeout. Retries continue, to avoid a sequence gap.</summary>
    public IReadOnlyList<OutstandingBatch> TakeTimedOut()
    {
        _pending.RemoveAll(batch => batch.Undecided == 0);
        InFlight = _pending.Count;
        var old = _pending.FindAll(batch => !batch.HasTimedOut && _time.GetElapsedTime(batch.CreatedAt) >= options.OverallTimeout);
        foreach (var batch in old)
            batch.HasTimedOut = true;
        return old;
    }

    public IReadOnlyList<OutstandingBatch> TakeAll()
    {
        OutstandingBatch[] all = [.. _pending];
        _pending.Clear();
        _new.Clear();
        return all;
    }

    private void SendToGateway(OutstandingBatch batch)
    {
        var (now, isFirst) = (_time.GetTimestamp(), batch.Gateway is null);
        if (!isFirst)
            Identity?.Refresh(batch);
        if (links.Send(batch.TrySendTo, copies: 1, batch.Gateway, toProposer: isFirst && IsAlone(batch)) is not { } gateway)
        {
            batch.NeedsGatewayAt = now;
            return;
        }

        if (isFirst)
        {
            batch.SentIn = links.Current.Epoch;
            batch.LoadAtSend = _chargedBytes;
            Sent++;
        }
        else
        {
            Resends++;
        }

        EndAssignment(batch);
        batch.Gateway = gateway;
        batch.Assignment = gateway.Latency.Assign(now);
        batch.NeedsGatewayAt = null;
        batch.SentAt = now;
    }

    /// <summary>Whether f+1 gateways have late batches. Fewer may be faulty, which says nothing about the links.</summary>
    private bool IsHonestGatewayLate(long now) =>
        Unanswered.Where(batch => batch.Timeouts > 0 || HasExpired(batch, now))
            .Select(batch => batch.Gateway).OfType<ReplicaLink>().Distinct().Count() >= links.Current.Committee.OneHonest;

    private bool HasExpired(OutstandingBatch batch, long now) => _time.GetElapsedTime(batch.SentAt, now) >= _timer.TimeoutOf(batch);

    private bool IsOverdue(OutstandingBatch batch, long now, TimeSpan drain, bool isBusy)
    {
        var (waited, timeout) = (_time.GetElapsedTime(batch.SentAt, now), _timer.TimeoutOf(batch));
        // On busy links the results may be in transit, and a retry would repeat them. A much later batch's results rule that out.
        return waited >= timeout && waited >= drain
            && (!isBusy || waited >= options.OverallTimeout / 2 || _time.GetElapsedTime(batch.SentAt, _newestAnswered) >= timeout / 2);
    }

    private void Retry(OutstandingBatch batch)
    {
        Identity?.Refresh(batch);
        var copies = (int)Math.Min(Math.Pow(2, batch.Timeouts + 1), links.Current.Committee.Size);
        if (links.Send(batch.TryRetryAt, copies, batch.Gateway, toProposer: false) is null)
            return;
        Resends++;
        // The answers to earlier retries may have come from the first copies, and so said nothing about the links.
        if (batch.Timeouts++ > 0)
            _congestion.ResetRetries();
        batch.Copies = copies;
        batch.SentAt = _time.GetTimestamp();
        batch.LatencyAtTimeout ??= MinLatency;
    }

    private void Charge(OutstandingBatch batch, long bytes)
    {
        _chargedBytes += bytes - batch.ChargedBytes;
        batch.ChargedBytes = bytes;
    }

    private void EndAssignment(OutstandingBatch batch)
    {
        if (batch is { Gateway: { } gateway, Assignment: { } assignment })
            gateway.Latency.End(assignment, _time.GetTimestamp(), links.SampleValidity);
    }

    /// <summary>
    /// Whether no other batch is in flight. The next proposer is then idle, and sending to it saves a message. Under load the proposer
    /// changes before a batch arrives, so the replicas share the work.
    /// </summary>
    private bool IsAlone(OutstandingBatch batch) => _pending.TrueForAll(other => other == batch || other.Undecided == 0);
}

using Akka.Actor;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Clients;

/// <summary>
/// Accepts or rejects client batches, passes the accepted ones to consensus, and tracks them until they are answered or dropped. Only the
/// gateway actor uses it.
/// </summary>
internal sealed class BatchAdmission
{
    // Each reply builds its receipt tree again, and a leaf takes about as long as hashing this many bytes.
    private const long ReceiptLeafWeight = 4096;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    // Copies of a pending batch reach consensus at most this often.
    private static readonly TimeSpan MinRepeatInterval = TimeSpan.FromMilliseconds(500);

    // Consensus can lose a batch without notice. A client that still waits after this time has retried, and will retry again.
    private static readonly TimeSpan MaxPending = TimeSpan.FromSeconds(30);

    private readonly GatewaySetup _setup;
    private readonly ConnectedClients _clients;
    private readonly Action<CommandSegment> _lookUp;
    private readonly KeyValuePair<string, object?> _tag;
    private readonly PendingLimit _pendingLimit;
    private readonly BatchScheduler _scheduler;
    private readonly DenialBudget _denials;
    private readonly RecentBatches _committed = new();

    /// <summary>
    /// <paramref name="lookUp"/> asks the executor whether a batch has run, or else may run. Its answer leads to
    /// <see cref="Complete"/> or <see cref="OnNotExecuted"/>.
    /// </summary>
    public BatchAdmission(GatewaySetup setup, ConnectedClients clients, Action<CommandSegment> lookUp)
    {
        _setup = setup;
        _clients = clients;
        _lookUp = lookUp;
        _tag = NodeInstruments.Tag(setup.Signer.Replica);
        _pendingLimit = new PendingLimit(setup.MaxPendingCommands, setup.MaxPendingBytes);
        _scheduler = new BatchScheduler(setup.Replicas, setup.Time, Order);
        _denials = new DenialBudget(setup.Time);
        SetLimits(setup.Limits);
    }

    /// <summary>The consensus actor. It does not exist yet during start-up, and batches are rejected until it does.</summary>
    public IActorRef Consensus { get; set; } = ActorRefs.Nobody;

    /// <summary>Applies the limits of a new epoch.</summary>
    public void SetLimits(ProtocolLimits limits) => _scheduler.Addresses.Limits = limits;

    /// <summary>Passes waiting batches to consensus while there is capacity.</summary>
    public void SubmitWaiting() => _scheduler.SubmitWaiting();

    public void OnSubmitted(ClientConnection connection, CommandSegment segment, bool isRetry)
    {
        var client = _clients.GetOrAdd(segment.Client);
        if (client.Pending.TryGetValue(segment.Key, out var known))
        {
            OnCopy(known, connection, segment, isRetry);
            return;
        }

        if (Consensus.IsNobody() || !_pendingLimit.TryTake(connection.Address, segment))
        {
            RejectAsOverloaded(connection, segment);
            connection.Release(segment);
            return;
        }

        var batch = new GatewayBatch(segment, connection.Address, client.Costs, _setup.Time.GetTimestamp())
        {
            Connection = connection,
            IsRetry = isRetry,
        };
        client.Pending.Add(segment.Key, batch);
        // Consensus ignores duplicates, so look up a possible duplicate's result in the client table first.
        // Until the executor has reported the client's highest sequence number, any batch may be a duplicate.
        var mayBeDuplicate =
            isRetry || client.HighestExecuted is not { } highest || segment.FirstSequence <= highest || _committed.Contains(segment.Key);
        if (mayBeDuplicate || (_setup.Limits.Authorities is not null && !client.MayWrite))
            _lookUp(segment);
        else
            _scheduler.Order(batch);
    }

    /// <summary>Orders a batch after the executor has found no results for it, unless its sender lacks the rights.</summary>
    public void OnNotExecuted(SegmentKey key, RightsVerdict? verdict)
    {
        if (FindPending(key) is not { } batch || (verdict is not null && !Admit(batch, verdict)))
            return;
        if (!_committed.Contains(key))
        {
            _scheduler.Order(batch);
            return;
        }

        // The batch was committed, but its commands were rejected. The mempool probably ignores it, so it must not hold a scheduling slot.
        batch.Connection?.ChargeOverhead(batch.Segment.Encoded.Length);
        RemovePending(batch);
        Order(new ReplicaEvent.CommandsArrived([batch.Segment], PassedOn: false) { IsRetry = true });
    }

    /// <summary>Rejects a batch that consensus had no capacity for.</summary>
    public void OnRefused(CommandSegment segment)
    {
        if (FindPending(segment.Key) is not { } batch)
            return;
        RemovePending(batch);
        if (batch.Connection is { } connection)
            RejectAsOverloaded(connection, segment);
    }

    /// <summary>Updates the cost estimates and shares from which later batches are scheduled.</summary>
    public void RecordExecution(ExecutorActor.Executed executed)
    {
        var here = 0L;
        var inAll = 0L;
        foreach (var (index, results) in executed.Results.Index())
        {
            var key = new SegmentKey(results.Client, results.FirstSequence, results.Count);
            var batch = FindPending(key);
            if (index >= executed.Took.Count)
            {
                // Nothing was executed, since the results come from the client table, so charge the batch to its connection as overhead.
                var tree = results.MarkedBatch is null ? 0 : ReceiptLeafWeight * results.Count;
                batch?.Connection?.ChargeOverhead(batch.Segment.Encoded.Length + results.Encoded.Length + tree);
                continue;
            }

            _committed.Add(key);
            _clients.Find(results.Client)?.Costs.Measure(results.Count, executed.Took[index]);
            inAll += results.Count;
            here += batch is { IsRetry: false } ? results.Count : 0;
        }

        if (inAll > 0)
            _scheduler.Addresses.Executed(here, inAll);
    }

    /// <summary>Releases the pending batches that these results answer.</summary>
    /// <returns>The connections to send the results to: the client's subscribers, and any other connection that sent a batch.</returns>
    public List<ClientConnection> Complete(GatewayClient client, List<SegmentResults> executed)
    {
        var recipients = client.Connections;
        foreach (var results in executed)
        {
            if (client.HighestExecuted is { } highest)
                client.HighestExecuted = Math.Max(highest, results.LastSequence);
            if (!client.Pending.TryGetValue(new SegmentKey(results.Client, results.FirstSequence, results.Count), out var answered))
                continue;
            RemovePending(answered);
            RecordLatency(answered);
            if (answered.IsGrantUnknown && WasAllowed(answered.Segment, results))
                _denials.Refund(answered.Address, answered.Segment.Encoded.Length);
            if (answered.Connection is { } connection && !recipients.Contains(connection))
                recipients = [.. recipients, connection];
        }

        return recipients;
    }

    /// <summary>Returns the reading credit of a connection's batches, and drops those that consensus has not received.</summary>
    public void OnDisconnected(GatewayClient client, ClientConnection connection)
    {
        foreach (var batch in client.Pending.Values.Where(batch => batch.Connection == connection).ToList())
        {
            connection.Release(batch.Segment);
            batch.Connection = null;
            // A submitted batch stays in the mempool, so it still counts against the limits. Otherwise reconnecting would evade every
            // limit.
            if (batch.Ticket is not { HasBegun: true })
                RemovePending(batch);
        }
    }

    /// <summary>Drops the batches that consensus will not order any more, and has all rights checked again.</summary>
    public void Sweep()
    {
        var height = _setup.Height.Value;
        foreach (var client in _clients.All)
        {
            client.MayWrite = false;
            foreach (var batch in client.Pending.Values)
            {
                var hasExpired = batch.Segment.ValidUntil < height;
                if (hasExpired)
                    batch.Connection?.RejectAsExpired(batch.Segment);
                if (hasExpired || _setup.Time.GetElapsedTime(batch.ArrivedAt) >= MaxPending)
                    RemovePending(batch);
            }

            _clients.ForgetIfIdle(client);
        }

        _scheduler.Addresses.Sweep();
    }

    private static void RejectAsOverloaded(ClientConnection connection, CommandSegment segment) =>
        connection.TrySendRejected(segment, RejectReason.Overloaded, "this replica has too many pending commands", RetryAfter);

    private static bool WasAllowed(CommandSegment segment, SegmentResults results)
    {
        foreach (var result in results)
        {
            if (result.Status != CommandStatus.Executed)
                return false;
        }

        return results.Execution?.Commands == segment.BodyDigest;
    }

    /// <summary>Returns whether a batch may be ordered, and rejects it if it lacks both the rights and the budget.</summary>
    private bool Admit(GatewayBatch batch, RightsVerdict verdict)
    {
        // After reconnecting, a client can send other commands under the same numbers. Those get their own verdict.
        if (verdict.Commands != batch.Segment.BodyDigest)
            return false;
        _clients.Find(batch.Segment.Client)!.MayWrite = verdict.Outcome == RightsOutcome.MayWrite;
        var isScheduled = batch.Place is not null || batch.Ticket is not null;
        if (verdict.IsAllowed || isScheduled)
            return true;
        if (_denials.TrySpend(batch.Address, batch.Segment.Encoded.Length))
        {
            batch.IsGrantUnknown = verdict.Reason is RightsCommand.NoGrant;
            return true;
        }

        RemovePending(batch);
        batch.Connection?.RejectForRights(batch.Segment, verdict);
        return false;
    }

    /// <summary>
    /// Handles another copy of a pending batch. The copy is charged to its sender and does not extend the batch's timeout.
    /// </summary>
    private void OnCopy(GatewayBatch batch, ClientConnection connection, CommandSegment segment, bool isRetry)
    {
        connection.ChargeOverhead(segment.Encoded.Length);
        // A conflicting batch of a different size would use capacity that was never reserved. The first batch wins.
        var isSameSize = segment.Encoded.Length == batch.Segment.Encoded.Length;
        if (isSameSize && batch.Connection is null)
            batch.Connection = connection;
        else
            connection.Release(segment);
        if (!isSameSize)
            return;

        // Other commands would evade the check of rights.
        if (segment.ValidUntil > batch.Segment.ValidUntil && segment.BodyDigest == batch.Segment.BodyDigest)
            batch.Segment = segment;
        if (batch.IsRetry && !isRetry)
        {
            _scheduler.TakeOver(batch);
        }
        else if (_setup.Time.GetElapsedTime(batch.RepeatedAt) >= MinRepeatInterval)
        {
            batch.RepeatedAt = _setup.Time.GetTimestamp();
            _lookUp(batch.Segment);
        }
    }

    private void Order(ReplicaEvent.CommandsArrived arrived) => Consensus.Tell(new ClientEvent(arrived));

    private GatewayBatch? FindPending(SegmentKey key) => _clients.Find(key.Client)?.Pending.GetValueOrDefault(key);

    /// <summary>Releases the batch's pending capacity, scheduling slot and reading credit.</summary>
    private void RemovePending(GatewayBatch batch)
    {
        _clients.Find(batch.Segment.Client)!.Pending.Remove(batch.Segment.Key);
        _pendingLimit.Release(batch.Address, batch.Segment);
        _scheduler.End(batch);
        batch.Connection?.Release(batch.Segment);
    }

    private void RecordLatency(GatewayBatch answered)
    {
        var took = _setup.Time.GetElapsedTime(answered.ArrivedAt);
        if (NodeInstruments.CommitLatency.Enabled && _setup.RecordsMetrics)
            NodeInstruments.CommitLatency.Record(took.TotalSeconds, _tag);
        _setup.Traces?.Received(answered.Segment, took);
    }
}

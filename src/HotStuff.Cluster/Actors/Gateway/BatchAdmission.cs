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
    // The height also jumps at a start, and when a snapshot is installed.
    private const int MaxBlocksAtOnce = 16;

    // Clients compare the reasons of f+1 replicas, so it has no figures.
    private const string QuotaUsedUp =
        "the client's member has used up its history quota: retry later, or raise --history-quota in a new epoch";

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
    private readonly DenialBudget _denials;
    private readonly RightsReserve _reserve;
    private readonly RecentBatches _committed = new();
    private long _chargedHeight;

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
        Queue = new BatchQueue(setup.Accounts, setup.Time, Order) { Limits = setup.Limits };
        _denials = new DenialBudget(setup.Time);
        _reserve = new RightsReserve(setup.Time);
    }

    /// <summary>The consensus actor. It does not exist yet during start-up, and batches are rejected until it does.</summary>
    public IActorRef Consensus { get; set; } = ActorRefs.Nobody;

    public BatchQueue Queue { get; }

    private HistoryBudget History => _setup.Accounts.History;

    public void OnSubmitted(ClientConnection connection, CommandSegment segment, bool isRetry)
    {
        var client = _clients.GetOrAdd(segment.Client, connection.Address);
        if (client.Pending.TryGetValue(segment.Key, out var known))
        {
            OnCopy(known, connection, segment, isRetry);
            return;
        }

        var sender = connection.Payer;
        if (Consensus.IsNobody() || !_pendingLimit.TryTake(sender, segment))
        {
            RejectAsOverloaded(connection, segment);
            connection.Release(segment);
            return;
        }

        var batch = new GatewayBatch(segment, client, sender, _setup.Time.GetTimestamp())
        {
            Address = connection.Address,
            Connection = connection,
            IsRetry = isRetry,
        };
        client.Pending.Add(segment.Key, batch);
        // Consensus ignores duplicates, so look up a possible duplicate's result in the client table first.
        // Until the executor has reported the client's highest sequence number, any batch may be a duplicate.
        var mayBeDuplicate =
            isRetry || client.HighestExecuted is not { } highest || segment.FirstSequence <= highest || _committed.Contains(segment.Key);
        if (mayBeDuplicate || (_setup.Limits.Authorities is not null && !client.MayWrite) || !History.TryAdmit(client.Owner, segment))
            _lookUp(segment);
        else
            Queue.Add(batch);
    }

    /// <summary>Orders a batch after the executor has found no results for it, unless its sender lacks the rights.</summary>
    public void OnNotExecuted(SegmentKey key, RightsVerdict? verdict)
    {
        if (FindPending(key) is not { } batch || (verdict is not null && !Admit(batch, verdict)))
            return;
        if (!_committed.Contains(key))
        {
            Queue.Add(batch);
            return;
        }

        // The batch was committed, but its commands were rejected. The mempool probably ignores it, so it must not hold a scheduling slot.
        batch.Connection?.ChargeOverhead(Price.OfRequest(batch.Segment.Encoded.Length));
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

    /// <summary>Charges the members for executed batches, and for results from the client table.</summary>
    public void RecordExecution(ExecutorActor.Executed executed)
    {
        var blocks = _setup.Height.Value.Number - _chargedHeight;
        _chargedHeight += blocks;
        _setup.Accounts.ChargeBlocks((int)Math.Clamp(blocks, 0, MaxBlocksAtOnce));
        foreach (var (index, results) in executed.Results.Index())
        {
            var key = new SegmentKey(results.Client, results.FirstSequence, results.Count);
            var batch = FindPending(key);
            if (index >= executed.Bills.Count)
            {
                batch?.Connection?.ChargeOverhead(Price.OfRequest(batch.Segment.Encoded.Length) + Price.Of(results));
                continue;
            }

            var bill = executed.Bills[index];
            History.Settle(key, bill.HistoryPayer);
            _clients.NoteOrdered(key.Client, results.LastSequence);
            // Every replica has verified this gateway's batch in vain: nothing ran, or other commands with its numbers did.
            if (batch is { AdmittedAt: not null } && results.Execution is { } execution
                && (bill.IsReplay || execution.Commands != batch.Segment.BodyDigest))
            {
                batch.Connection?.ChargeOverhead(Price.FullBatch);
            }

            if (!_committed.TryAdd(key) || bill.IsReplay)
                continue;
            _clients.SetOwner(key.Client, bill.Owner);
            _clients.Find(key.Client)?.Measure(key.Count, bill.Execution);
            var member = bill.Owner is null ? _setup.Accounts.PayerOf(key.Client) : new Payer(bill.Owner);
            _setup.Accounts.Charge(member, bill, wasAdmittedHere: batch?.AdmittedAt is not null);
        }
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
            if (answered.IsGrantUnknown && WasAllowed(answered.Segment, results) && !History.IsUsedUp(client.Owner))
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
            if (batch.AdmittedAt is not null)
                continue;
            // The next connection waits for this, and until it has shown a grant, its address pays.
            _setup.Accounts.ChargeOverhead(new Payer(Owner: null, batch.Address), Price.Request);
            RemovePending(batch);
        }
    }

    /// <summary>Drops the batches that consensus will not order any more, and has all rights checked again.</summary>
    public void Sweep()
    {
        var height = _setup.Height.Value;
        History.Sweep();
        foreach (var client in _clients.All)
        {
            foreach (var batch in client.Pending.Values)
            {
                Queue.RemoveIfLost(batch);
                var hasExpired = batch.Segment.ValidUntil < height;
                if (hasExpired)
                    batch.Connection?.RejectAsExpired(batch.Segment);
                if (hasExpired || _setup.Time.GetElapsedTime(batch.ArrivedAt) >= MaxPending)
                    RemovePending(batch);
            }

            _clients.Sweep(client);
        }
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
        batch.Client.MayWrite = verdict.Outcome == RightsOutcome.MayWrite;
        _clients.SetOwner(batch.Client.Id, verdict.Owner);
        if (batch.Place is not null)
            return true;
        if (verdict.IsAllowed)
            return AdmitWithinQuota(batch, verdict);
        if (_denials.TrySpend(batch.Address, batch.Segment.Encoded.Length))
        {
            batch.IsGrantUnknown = verdict.Reason is RightsCommand.NoGrant;
            return true;
        }

        RemovePending(batch);
        batch.Connection?.RejectForRights(batch.Segment, verdict);
        return false;
    }

    private bool AdmitWithinQuota(GatewayBatch batch, RightsVerdict verdict)
    {
        var segment = batch.Segment;
        if (History.TryAdmit(verdict.Owner, segment))
            return true;
        var isAboutRights = RightsReserve.Covers(segment);
        if (isAboutRights && verdict.Grant is { } grant && _reserve.TrySpend(grant, segment.Encoded.Length))
            return true;

        RemovePending(batch);
        // A client does not present its grant again after a denial, so that batch is only postponed.
        if (History.IsUsedUp(verdict.Owner) && !isAboutRights)
            batch.Connection?.RejectForRights(segment, verdict with { Outcome = RightsOutcome.Denied, Reason = QuotaUsedUp });
        else
            batch.Connection?.TrySendRejected(segment, RejectReason.Overloaded, QuotaUsedUp, RetryAfter);
        return false;
    }

    /// <summary>
    /// Handles another copy of a pending batch. The copy is charged to its sender and does not extend the batch's timeout.
    /// </summary>
    private void OnCopy(GatewayBatch batch, ClientConnection connection, CommandSegment segment, bool isRetry)
    {
        var isConflict = segment.BodyDigest != batch.Segment.BodyDigest;
        connection.ChargeOverhead(Math.Max(isConflict ? Price.FullBatch : 0, Price.OfRequest(segment.Encoded.Length)));
        // A conflicting batch of a different size would use capacity that was never reserved. The first batch wins.
        var isSameSize = segment.Encoded.Length == batch.Segment.Encoded.Length;
        if (isSameSize && batch.Connection is null)
            batch.Connection = connection;
        else
            connection.Release(segment);
        if (!isSameSize)
            return;

        // Other commands would evade the check of rights.
        if (segment.ValidUntil > batch.Segment.ValidUntil && !isConflict)
            batch.Segment = segment;
        if (batch.IsRetry && !isRetry)
        {
            Queue.TakeOver(batch);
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
        batch.Client.Pending.Remove(batch.Segment.Key);
        _pendingLimit.Release(batch.Sender, batch.Segment);
        BatchQueue.Remove(batch);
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

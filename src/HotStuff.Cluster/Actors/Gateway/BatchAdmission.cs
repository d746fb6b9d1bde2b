using Akka.Actor;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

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
    private readonly Action<CommandBatch> _lookUp;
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
    public BatchAdmission(GatewaySetup setup, ConnectedClients clients, Action<CommandBatch> lookUp)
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

    private CommandBudget Budget => _setup.Accounts.Commands;

    public void OnSubmitted(ClientConnection connection, CommandBatch batch, bool isRetry)
    {
        var client = _clients.GetOrAdd(batch.Client, connection.Address);
        if (client.Pending.TryGetValue(batch.Key, out var known))
        {
            OnCopy(known, connection, batch, isRetry);
            return;
        }

        var sender = connection.Payer;
        if (Consensus.IsNobody() || !_pendingLimit.TryTake(sender, batch))
        {
            RejectAsOverloaded(connection, batch);
            connection.Release(batch);
            return;
        }

        var held = new GatewayBatch(batch, client, sender, _setup.Time.GetTimestamp())
        {
            Address = connection.Address,
            Connection = connection,
            IsRetry = isRetry,
        };
        client.Pending.Add(batch.Key, held);
        // Consensus ignores duplicates, so look up a possible duplicate's result in the client table first.
        // Until the executor has reported the client's highest sequence number, any batch may be a duplicate.
        var mayBeDuplicate =
            isRetry || client.HighestExecuted is not { } highest || batch.FirstSequence <= highest || _committed.Contains(batch.Key);
        if (mayBeDuplicate || (_setup.Limits.Authorities is not null && !client.MayWrite) || !Budget.TryAdmit(client.Owner, batch))
            _lookUp(batch);
        else
            Queue.Add(held);
    }

    /// <summary>Orders a batch after the executor has found no results for it, unless its sender lacks the rights.</summary>
    public void OnNotExecuted(BatchKey key, RightsVerdict? verdict)
    {
        if (FindPending(key) is not { } held || (verdict is not null && !Admit(held, verdict)))
            return;
        if (!_committed.Contains(key))
        {
            Queue.Add(held);
            return;
        }

        // The batch was committed, but its commands were rejected. The mempool probably ignores it, so it must not hold a scheduling slot.
        held.Connection?.ChargeOverhead(Price.OfRequest(held.Batch.Encoded.Length));
        RemovePending(held);
        Order(new ReplicaEvent.CommandsArrived([held.Batch], IsForwarded: false) { IsRetry = true });
    }

    /// <summary>Rejects a batch that consensus had no capacity for.</summary>
    public void OnRefused(CommandBatch batch)
    {
        if (FindPending(batch.Key) is not { } held)
            return;
        RemovePending(held);
        if (held.Connection is { } connection)
            RejectAsOverloaded(connection, batch);
    }

    /// <summary>Charges the members for executed batches, and for results from the client table.</summary>
    public void RecordExecution(BatchesExecuted executed)
    {
        var blocks = _setup.Height.Value.Number - _chargedHeight;
        _chargedHeight += blocks;
        _setup.Accounts.ChargeBlocks((int)Math.Clamp(blocks, 0, MaxBlocksAtOnce));
        foreach (var (index, results) in executed.Results.Index())
        {
            var key = new BatchKey(results.Client, results.FirstSequence, results.Count);
            var held = FindPending(key);
            if (index >= executed.Bills.Count)
            {
                held?.Connection?.ChargeOverhead(Price.OfRequest(held.Batch.Encoded.Length) + Price.Of(results));
                continue;
            }

            var bill = executed.Bills[index];
            Budget.Settle(key, bill.HistoryPayer);
            _clients.NoteOrdered(key.Client, results.LastSequence);
            // Every replica has verified this gateway's batch in vain: nothing ran, or other commands with its numbers did.
            if (held is { AdmittedAt: not null } && results.Execution is { } execution
                && (bill.IsReplay || execution.Commands != held.Batch.BodyDigest))
            {
                held.Connection?.ChargeOverhead(Price.FullBatch);
            }

            if (!_committed.TryAdd(key) || bill.IsReplay)
                continue;
            _clients.SetOwner(key.Client, bill.Owner);
            _clients.Find(key.Client)?.Measure(key.Count, bill.Execution);
            var member = bill.Owner is null ? _setup.Accounts.PayerOf(key.Client) : new Payer(bill.Owner);
            _setup.Accounts.Charge(member, bill, wasAdmittedHere: held?.AdmittedAt is not null);
        }
    }

    /// <summary>Releases the pending batches that these results answer.</summary>
    /// <returns>The connections to send the results to: the client's subscribers, and any other connection that sent a batch.</returns>
    public List<ClientConnection> Complete(GatewayClient client, List<BatchResults> executed)
    {
        var recipients = client.Connections;
        foreach (var results in executed)
        {
            if (client.HighestExecuted is { } highest)
                client.HighestExecuted = Math.Max(highest, results.LastSequence);
            if (!client.Pending.TryGetValue(new BatchKey(results.Client, results.FirstSequence, results.Count), out var answered))
                continue;
            RemovePending(answered);
            RecordLatency(answered);
            if (answered.IsGrantUnknown && WasAllowed(answered.Batch, results) && !Budget.IsUsedUp(client.Owner))
                _denials.Refund(answered.Address, answered.Batch.Encoded.Length);
            if (answered.Connection is { } connection && !recipients.Contains(connection))
                recipients = [.. recipients, connection];
        }

        return recipients;
    }

    /// <summary>Returns the reading credit of a connection's batches, and drops those that consensus has not received.</summary>
    public void OnDisconnected(GatewayClient client, ClientConnection connection)
    {
        foreach (var held in client.Pending.Values.Where(held => held.Connection == connection).ToList())
        {
            connection.Release(held.Batch);
            held.Connection = null;
            // A submitted batch stays in the mempool, so it still counts against the limits. Otherwise reconnecting would evade every
            // limit.
            if (held.AdmittedAt is not null)
                continue;
            // The next connection waits for this, and until it has shown a grant, its address pays.
            _setup.Accounts.ChargeOverhead(new Payer(Owner: null, held.Address), Price.Request);
            RemovePending(held);
        }
    }

    /// <summary>Drops the batches that consensus will not order any more, and has all rights checked again.</summary>
    public void Sweep()
    {
        var height = _setup.Height.Value;
        Budget.Sweep();
        foreach (var client in _clients.All)
        {
            foreach (var held in client.Pending.Values)
            {
                Queue.RemoveIfLost(held);
                var hasExpired = held.Batch.ValidUntil < height;
                if (hasExpired)
                    held.Connection?.RejectAsExpired(held.Batch);
                if (hasExpired || _setup.Time.GetElapsedTime(held.ArrivedAt) >= MaxPending)
                    RemovePending(held);
            }

            _clients.Sweep(client);
        }
    }

    private static void RejectAsOverloaded(ClientConnection connection, CommandBatch batch) =>
        connection.TrySendRejected(batch, RejectReason.Overloaded, "this replica has too many pending commands", RetryAfter);

    private static bool WasAllowed(CommandBatch batch, BatchResults results)
    {
        foreach (var result in results)
        {
            if (result.Status != CommandStatus.Executed)
                return false;
        }

        return results.Execution?.Commands == batch.BodyDigest;
    }

    /// <summary>Returns whether a batch may be ordered, and rejects it if it lacks both the rights and the budget.</summary>
    private bool Admit(GatewayBatch held, RightsVerdict verdict)
    {
        // After reconnecting, a client can send other commands under the same numbers. Those get their own verdict.
        if (verdict.Commands != held.Batch.BodyDigest)
            return false;
        held.Client.MayWrite = verdict.Outcome == RightsOutcome.MayWrite;
        _clients.SetOwner(held.Client.Id, verdict.Owner);
        if (held.Place is not null)
            return true;
        if (verdict.IsAllowed)
            return AdmitWithinQuota(held, verdict);
        if (_denials.TrySpend(held.Address, held.Batch.Encoded.Length))
        {
            held.IsGrantUnknown = verdict.Reason is RightsCommand.NoGrant;
            return true;
        }

        RemovePending(held);
        held.Connection?.RejectForRights(held.Batch, verdict);
        return false;
    }

    private bool AdmitWithinQuota(GatewayBatch held, RightsVerdict verdict)
    {
        var batch = held.Batch;
        if (Budget.TryAdmit(verdict.Owner, batch))
            return true;
        var isAboutRights = RightsReserve.Covers(batch);
        if (isAboutRights && verdict.Grant is { } grant && _reserve.TrySpend(grant, batch.Encoded.Length))
            return true;

        RemovePending(held);
        // A client does not present its grant again after a denial, so that batch is only postponed.
        if (Budget.IsUsedUp(verdict.Owner) && !isAboutRights)
            held.Connection?.RejectForRights(batch, verdict with { Outcome = RightsOutcome.Denied, Reason = QuotaUsedUp });
        else
            held.Connection?.TrySendRejected(batch, RejectReason.Overloaded, QuotaUsedUp, RetryAfter);
        return false;
    }

    /// <summary>
    /// Handles another copy of a pending batch. The copy is charged to its sender and does not extend the batch's timeout.
    /// </summary>
    private void OnCopy(GatewayBatch held, ClientConnection connection, CommandBatch batch, bool isRetry)
    {
        var isConflict = batch.BodyDigest != held.Batch.BodyDigest;
        connection.ChargeOverhead(Math.Max(isConflict ? Price.FullBatch : 0, Price.OfRequest(batch.Encoded.Length)));
        // A conflicting batch of a different size would use capacity that was never reserved. The first batch wins.
        var isSameSize = batch.Encoded.Length == held.Batch.Encoded.Length;
        if (isSameSize && held.Connection is null)
            held.Connection = connection;
        else
            connection.Release(batch);
        if (!isSameSize)
            return;

        // Other commands would evade the check of rights.
        if (batch.ValidUntil > held.Batch.ValidUntil && !isConflict)
            held.Batch = batch;
        if (held.IsRetry && !isRetry)
        {
            Queue.TakeOver(held);
        }
        else if (_setup.Time.GetElapsedTime(held.RepeatedAt) >= MinRepeatInterval)
        {
            held.RepeatedAt = _setup.Time.GetTimestamp();
            _lookUp(held.Batch);
        }
    }

    private void Order(ReplicaEvent.CommandsArrived arrived) => Consensus.Tell(new ClientEvent(arrived));

    private GatewayBatch? FindPending(BatchKey key) => _clients.Find(key.Client)?.Pending.GetValueOrDefault(key);

    /// <summary>Releases the batch's pending capacity, scheduling slot and reading credit.</summary>
    private void RemovePending(GatewayBatch held)
    {
        held.Client.Pending.Remove(held.Batch.Key);
        _pendingLimit.Release(held.Sender, held.Batch);
        BatchQueue.Remove(held);
        held.Connection?.Release(held.Batch);
    }

    private void RecordLatency(GatewayBatch answered)
    {
        var took = _setup.Time.GetElapsedTime(answered.ArrivedAt);
        if (NodeInstruments.CommitLatency.Enabled && _setup.RecordsMetrics)
            NodeInstruments.CommitLatency.Record(took.TotalSeconds, _tag);
        _setup.Traces?.Received(answered.Batch, took);
    }
}

using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Submission of client commands to consensus.</content>
public sealed partial class GatewayActor
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    // Copies of a pending batch reach consensus at most this often.
    private static readonly TimeSpan MinRepeatInterval = TimeSpan.FromMilliseconds(500);

    // Consensus can lose a batch without notice. A client that still waits after this time has retried, and will retry again.
    private static readonly TimeSpan MaxPending = TimeSpan.FromSeconds(30);

    private void OnSubmitted(Submitted submitted)
    {
        var (connection, segment, isRetry) = submitted;
        var client = ClientOf(segment.Client);
        if (client.Pending.TryGetValue(segment.Key, out var known))
        {
            OnRepeated(known, submitted);
            return;
        }

        if (_consensus.IsNobody() || !_pendingLimit.TryTake(connection.Address, segment))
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
        // A connection's first batch may be one. If it has not run, the executor returns the message, and the batch is ordered then.
        if (isRetry || client.HighestExecuted is not { } highest || segment.FirstSequence <= highest || _committed.Contains(segment.Key))
            _executor.Tell(new ExecutorActor.Repeated(segment));
        else
            _scheduler.Order(batch);
    }

    /// <summary>
    /// Handles another copy of a pending batch. The copy is charged to its sender and does not extend the batch's timeout.
    /// </summary>
    private void OnRepeated(GatewayBatch batch, Submitted copy)
    {
        var (connection, segment, isRetry) = copy;
        connection.ChargeOverhead(segment.Encoded.Length);
        // A conflicting batch of a different size would use capacity that was never reserved. The first batch wins.
        var isSameSize = segment.Encoded.Length == batch.Segment.Encoded.Length;
        if (isSameSize && batch.Connection is null)
            batch.Connection = connection;
        else
            connection.Release(segment);
        if (!isSameSize)
            return;

        if (segment.ValidUntil > batch.Segment.ValidUntil)
            batch.Segment = segment;
        if (batch.IsRetry && !isRetry)
        {
            _scheduler.TakeOver(batch);
        }
        else if (_setup.Time.GetElapsedTime(batch.RepeatedAt) >= MinRepeatInterval)
        {
            batch.RepeatedAt = _setup.Time.GetTimestamp();
            _executor.Tell(new ExecutorActor.Repeated(batch.Segment));
        }
    }

    private void OnNotExecuted(SegmentKey key)
    {
        if (FindPending(key) is not { } batch)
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

    private void Order(ReplicaEvent.CommandsArrived arrived) => _consensus.Tell(new ClientEvent(arrived));

    private void NoteExecution(ExecutorActor.Executed executed)
    {
        var (here, inAll) = (0L, 0L);
        foreach (var (index, results) in executed.Results.Index())
        {
            var key = new SegmentKey(results.Client, results.FirstSequence, results.Count);
            var batch = FindPending(key);
            if (index >= executed.Took.Count)
            {
                // The results come from the client table.
                batch?.Connection?.ChargeOverhead(batch.Segment.Encoded.Length + results.Encoded.Length);
                continue;
            }

            _committed.Add(key);
            _clients.GetValueOrDefault(results.Client)?.Costs.Measure(results.Count, executed.Took[index]);
            inAll += results.Count;
            here += batch is { IsRetry: false } ? results.Count : 0;
        }

        if (inAll > 0)
            _scheduler.Addresses.Executed(here, inAll);
    }

    /// <summary>Drops the batches that consensus will not order any more.</summary>
    private void OnSweep()
    {
        var height = _setup.Height?.Value ?? Height.Genesis;
        foreach (var (id, client) in _clients)
        {
            foreach (var batch in client.Pending.Values)
            {
                var hasExpired = batch.Segment.ValidUntil < height;
                if (hasExpired)
                    batch.Connection?.RejectAsExpired(batch.Segment);
                if (hasExpired || _setup.Time.GetElapsedTime(batch.ArrivedAt) >= MaxPending)
                    RemovePending(batch);
            }

            ForgetIfIdle(id, client);
        }

        _scheduler.Addresses.Sweep();
    }

    private void OnRefused(CommandSegment segment)
    {
        if (FindPending(segment.Key) is not { } batch)
            return;
        RemovePending(batch);
        if (batch.Connection is { } connection)
            RejectAsOverloaded(connection, segment);
    }

    private static void RejectAsOverloaded(ClientConnection connection, CommandSegment segment) =>
        connection.TrySendRejected(segment, RejectReason.Overloaded, "too many commands wait here", RetryAfter);
}

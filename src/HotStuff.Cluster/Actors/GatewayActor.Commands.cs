using Akka.Actor;
using HotStuff.Client;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Submission of client commands to consensus.</content>
public sealed partial class GatewayActor
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    private void OnSubmitted(Submitted submitted)
    {
        var (connection, segment) = submitted;
        var client = ClientOf(segment.Client);
        if (client.Pending.ContainsKey(segment.Key))
        {
            // A full mailbox may have dropped the first copy. Ordering it twice is harmless.
            connection.Release(segment);
            Order(segment);
            return;
        }

        if (_consensus.IsNobody() || !HasRoom(client, segment))
        {
            connection.TrySendRejected(segment, RejectReason.Overloaded, "too many commands wait here", RetryAfter);
            connection.Release(segment);
            return;
        }

        AddPending(client, new Waiting(connection, segment, TimeProvider.System.GetTimestamp(), new ExecutionTurns.Turn(client.Costs)));
        // Consensus refuses duplicates, so look up a possible duplicate's result in the client table first.
        // A connection's first batch may be one. If it has not run, the executor returns the message, and the batch is ordered then.
        if (client.HighestExecuted is not { } highest || segment.FirstSequence <= highest)
            _executor.Tell(new ExecutorActor.Repeated(segment));
        else
            Order(segment);
    }

    private void Order(CommandSegment segment)
    {
        if (_clients.TryGetValue(segment.Client, out var client) && client.Pending.TryGetValue(segment.Key, out var waiting))
            _turns.Order(waiting.Turn, segment);
    }

    private void ChargeExecution(ExecutorActor.Executed executed)
    {
        for (var i = 0; i < executed.Took.Count; i++)
        {
            var results = executed.Results[i];
            _turns.Executed(new SegmentKey(results.Client, results.FirstSequence, results.Count));
            if (_clients.TryGetValue(results.Client, out var client))
                client.Costs.Measure(results.Count, executed.Took[i]);
        }
    }

    private void Reject(CommandSegment segment)
    {
        if (_clients.TryGetValue(segment.Client, out var client) && RemovePending(client, segment.Key) is { } waiting)
        {
            _turns.End(waiting.Turn);
            waiting.Connection.TrySendRejected(segment, RejectReason.Overloaded, "too many commands wait here", RetryAfter);
        }
    }
}

using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <summary>Decides when a gateway's batches go to consensus: first by their address's share, then by execution time.</summary>
internal sealed class BatchScheduler
{
    private readonly ExecutionScheduler _first;

    // Consensus may hold retries for a view timeout. Retries have their own limit, so that they do not block first submissions meanwhile.
    private readonly ExecutionScheduler _retries;

    public BatchScheduler(int replicas, TimeProvider time, Action<ReplicaEvent.CommandsArrived> order)
    {
        Addresses = new AddressScheduler(time, Schedule);
        _first = new ExecutionScheduler(replicas, time, segment => order(new([segment], PassedOn: false)));
        _retries = new ExecutionScheduler(replicas, time, segment => order(new([segment], PassedOn: false) { IsRetry = true }));
    }

    public AddressScheduler Addresses { get; }

    /// <summary>
    /// Schedules a batch. A batch that was already submitted to consensus is submitted again, since a full mailbox may have dropped it.
    /// </summary>
    public void Order(GatewayBatch batch)
    {
        if (batch.Ticket is { } ticket)
        {
            SchedulerOf(batch).Order(ticket, batch.Segment);
        }
        else if (batch.Place is null)
        {
            Addresses.Add(batch);
        }
    }

    /// <summary>Makes this gateway responsible for a batch that it had so far received only as a retry.</summary>
    public void TakeOver(GatewayBatch batch)
    {
        batch.IsRetry = false;
        if (batch.Ticket is not { } ticket)
            return;
        _retries.End(ticket);
        Schedule(batch);
    }

    public void End(GatewayBatch batch)
    {
        batch.IsOver = true;
        if (batch.Ticket is { } ticket)
            SchedulerOf(batch).End(ticket);
        Addresses.End(batch);
    }

    public void SubmitWaiting()
    {
        _first.SubmitWaiting();
        _retries.SubmitWaiting();
    }

    private ExecutionScheduler SchedulerOf(GatewayBatch batch) => batch.IsRetry ? _retries : _first;

    private void Schedule(GatewayBatch batch)
    {
        batch.Ticket = new ExecutionScheduler.Ticket(batch.Costs);
        SchedulerOf(batch).Order(batch.Ticket, batch.Segment);
    }
}

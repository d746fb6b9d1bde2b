using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <summary>Decides when a gateway's batches go to consensus: first by their address's share, then by execution time.</summary>
internal sealed class BatchScheduler
{
    private readonly ExecutionTurns _first;

    // Consensus may hold retries for a view timeout. Retries have their own limit, so that they do not block first submissions meanwhile.
    private readonly ExecutionTurns _retries;

    public BatchScheduler(int replicas, TimeProvider time, Action<ReplicaEvent.CommandsArrived> order)
    {
        Addresses = new AddressTurns(time, TakeTurn);
        _first = new ExecutionTurns(replicas, time, segment => order(new([segment], PassedOn: false)));
        _retries = new ExecutionTurns(replicas, time, segment => order(new([segment], PassedOn: false) { IsRetry = true }));
    }

    public AddressTurns Addresses { get; }

    /// <summary>
    /// Schedules a batch. A batch that was already submitted to consensus is submitted again, since a full mailbox may have dropped it.
    /// </summary>
    public void Order(GatewayBatch batch)
    {
        if (batch.Turn is { } turn)
        {
            TurnsOf(batch).Order(turn, batch.Segment);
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
        if (batch.Turn is not { } turn)
            return;
        _retries.End(turn);
        TakeTurn(batch);
    }

    public void End(GatewayBatch batch)
    {
        batch.IsOver = true;
        if (batch.Turn is { } turn)
            TurnsOf(batch).End(turn);
        Addresses.End(batch);
    }

    public void GoOn()
    {
        _first.GoOn();
        _retries.GoOn();
    }

    private ExecutionTurns TurnsOf(GatewayBatch batch) => batch.IsRetry ? _retries : _first;

    private void TakeTurn(GatewayBatch batch)
    {
        batch.Turn = new ExecutionTurns.Turn(batch.Costs);
        TurnsOf(batch).Order(batch.Turn, batch.Segment);
    }
}

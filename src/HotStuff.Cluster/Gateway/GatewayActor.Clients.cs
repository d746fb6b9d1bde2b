using Akka.Actor;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Each client's connections and unanswered commands.</content>
public sealed partial class GatewayActor
{
    // A client needs one connection, but dead ones may go unnoticed for a while.
    private const int MaxConnections = 8;

    private readonly Dictionary<ClientId, Client> _clients = [];

    private Client ClientOf(ClientId id)
    {
        if (_clients.TryGetValue(id, out var client))
            return client;
        _clients.Add(id, client = new Client());
        _executor.Tell(new ExecutorActor.HighestOf(id));
        return client;
    }

    /// <summary>
    /// Subscribes one more connection to the client's results, so an impostor cannot displace an existing one. At the limit, an
    /// authenticated client loses its oldest subscription. Without authentication, the new connection then gets only the results of its own
    /// commands.
    /// </summary>
    private void OnConnected(ClientConnection connection, ClientId id)
    {
        connection.TellEpoch(_setup.Epoch);
        var connections = ClientOf(id).Connections;
        if (connections.Count == MaxConnections)
        {
            if (!_setup.Format.AuthenticatesConnections)
                return;
            connections.RemoveAt(0);
        }

        connections.Add(connection);
    }

    /// <summary>Notifies idle clients too, because the replicas they know may be gone by their next request.</summary>
    private void OnEpoch(CurrentEpoch current)
    {
        _setup = _setup with { Signer = current.Signer, Epoch = current.Configuration.Epoch };
        _scheduler.Addresses.Limits = current.Configuration.Limits;
        foreach (var connection in _clients.Values.SelectMany(client => client.Connections))
            connection.TellEpoch(_setup.Epoch);
    }

    private GatewayBatch? FindPending(SegmentKey key) => _clients.GetValueOrDefault(key.Client)?.Pending.GetValueOrDefault(key);

    /// <summary>Releases the batch's pending capacity, scheduling slot and reading credit.</summary>
    private void RemovePending(GatewayBatch batch)
    {
        _clients[batch.Segment.Client].Pending.Remove(batch.Segment.Key);
        _pendingLimit.Release(batch.Address, batch.Segment);
        _scheduler.End(batch);
        batch.Connection?.Release(batch.Segment);
    }

    private void OnDisconnected(ClientConnection connection, ClientId id)
    {
        if (!_clients.TryGetValue(id, out var client))
            return;
        foreach (var batch in client.Pending.Values.Where(batch => batch.Connection == connection).ToList())
        {
            connection.Release(batch.Segment);
            batch.Connection = null;
            // A submitted batch stays in the mempool, so it still counts against the limits. Otherwise reconnecting would evade every
            // limit.
            if (batch.Ticket is not { HasBegun: true })
                RemovePending(batch);
        }

        client.Connections.Remove(connection);
        ForgetIfIdle(id, client);
    }

    private void ForgetIfIdle(ClientId id, Client client)
    {
        if (client.Connections.Count == 0 && client.Pending.Count == 0)
            _clients.Remove(id);
    }

    private sealed class Client
    {
        /// <summary>Connections that receive the client's results, oldest first.</summary>
        public List<ClientConnection> Connections { get; } = [];

        public Dictionary<SegmentKey, GatewayBatch> Pending { get; } = [];

        public ExecutionScheduler.Client Costs { get; } = new();

        /// <summary>Null until the executor reports it, since commands from an earlier connection may have run.</summary>
        public long? HighestExecuted { get; set; }
    }
}

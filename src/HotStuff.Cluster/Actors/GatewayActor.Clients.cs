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
    private int _waitingClients;
    private int _pendingCommands;
    private long _pendingBytes;

    private Client ClientOf(ClientId id)
    {
        if (_clients.TryGetValue(id, out var client))
            return client;
        _clients.Add(id, client = new Client());
        _executor.Tell(new ExecutorActor.HighestOf(id));
        return client;
    }

    /// <summary>
    /// Subscribes one more connection to the client's results, so an impostor displaces none. At the limit, an authenticated client loses
    /// its oldest subscription. Without authentication, the new connection gets only the results of its own commands.
    /// </summary>
    private void OnConnected(ClientConnection connection, ClientId id)
    {
        connection.TellEpoch(_setup.Epoch);
        var connections = ClientOf(id).Connections;
        if (connections.Count == MaxConnections)
        {
            if (!_setup.SignedCommands)
                return;
            connections.RemoveAt(0);
        }

        connections.Add(connection);
    }

    /// <summary>Notifies idle clients too, because the replicas they know may be gone by their next request.</summary>
    private void OnEpoch(PresentEpoch present)
    {
        _setup = _setup with { Signer = present.Signer, Epoch = present.Configuration.Epoch };
        foreach (var connection in _clients.Values.SelectMany(client => client.Connections))
            connection.TellEpoch(_setup.Epoch);
    }

    /// <summary>
    /// Whether a batch may be queued. Above the limit, each client has a fair share of an equally large reserve, so heavy senders cannot
    /// lock others out.
    /// </summary>
    private bool HasRoom(Client client, CommandSegment segment)
    {
        var (commands, bytes) = (_pendingCommands + segment.Count, _pendingBytes + segment.Encoded.Length);
        if (commands <= _setup.MaxPendingCommands && bytes <= _setup.MaxPendingBytes)
            return true;
        var sharers = _waitingClients + (client.Pending.Count == 0 ? 1 : 0);
        return commands <= 2L * _setup.MaxPendingCommands
            && bytes <= 2 * _setup.MaxPendingBytes
            && client.Commands + segment.Count <= _setup.MaxPendingCommands / sharers
            && client.Bytes + segment.Encoded.Length <= _setup.MaxPendingBytes / sharers;
    }

    private void AddPending(Client client, Waiting waiting)
    {
        if (client.Pending.Count == 0)
            _waitingClients++;
        client.Pending.Add(waiting.Segment.Key, waiting);
        CountPending(client, waiting.Segment.Count, waiting.Segment.Encoded.Length);
    }

    private void CountPending(Client client, int commands, int bytes)
    {
        _pendingCommands += commands;
        _pendingBytes += bytes;
        client.Commands += commands;
        client.Bytes += bytes;
    }

    private Waiting? RemovePending(Client client, SegmentKey key)
    {
        if (!client.Pending.Remove(key, out var waiting))
            return null;
        if (client.Pending.Count == 0)
            _waitingClients--;
        CountPending(client, -waiting.Segment.Count, -waiting.Segment.Encoded.Length);
        waiting.Connection.Release(waiting.Segment);
        return waiting;
    }

    private void OnDisconnected(ClientConnection connection, ClientId id)
    {
        if (!_clients.TryGetValue(id, out var client))
            return;
        // These commands cannot be answered any more, and some may never be executed.
        foreach (var waiting in client.Pending.Values.Where(waiting => waiting.Connection == connection).ToList())
        {
            RemovePending(client, waiting.Segment.Key);
            _turns.Abandon(waiting.Turn);
        }

        client.Connections.Remove(connection);
        ForgetIfIdle(id, client);
    }

    private void ForgetIfIdle(ClientId id, Client client)
    {
        if (client.Connections.Count == 0 && client.Pending.Count == 0)
            _clients.Remove(id);
    }

    private sealed record Waiting(ClientConnection Connection, CommandSegment Segment, long At, ExecutionTurns.Turn Turn);

    private sealed class Client
    {
        /// <summary>Subscribers to the client's results, oldest first.</summary>
        public List<ClientConnection> Connections { get; } = [];

        public Dictionary<SegmentKey, Waiting> Pending { get; } = [];

        public ExecutionTurns.Client Costs { get; } = new();

        public int Commands { get; set; }

        public long Bytes { get; set; }

        /// <summary>Null until the executor reports it, since commands from an earlier connection may have run.</summary>
        public long? HighestExecuted { get; set; }
    }
}

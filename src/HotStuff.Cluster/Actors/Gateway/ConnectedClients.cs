using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>The client sessions that have a connection or an unanswered batch at a gateway. Only the gateway actor uses it.</summary>
/// <param name="setup">The gateway's setup.</param>
/// <param name="added">Called for each session that enters the table.</param>
internal sealed class ConnectedClients(GatewaySetup setup, Action<ClientId> added)
{
    // The limit per client. A client needs only one connection, but dead ones may go unnoticed for a while.
    private const int MaxConnections = 8;

    private readonly Dictionary<ClientId, GatewayClient> _clients = [];

    /// <summary>All clients. Calling <see cref="ForgetIfIdle"/> during an enumeration is allowed.</summary>
    public IEnumerable<GatewayClient> All => _clients.Values;

    public GatewayClient? Find(ClientId id) => _clients.GetValueOrDefault(id);

    public GatewayClient GetOrAdd(ClientId id, CallerAddress address)
    {
        if (_clients.TryGetValue(id, out var client))
            return client;
        client = new GatewayClient(id);
        _clients.Add(id, client);
        // Where there are owners, an address gets no share of the blocks.
        setup.Accounts.Sessions[id] = new(setup.Limits.Authorities is null ? new Payer(Owner: null, address) : default, Settled: 0);
        added(id);
        return client;
    }

    /// <summary>Records the owner of a session's grant, or that it has no valid one.</summary>
    public void SetOwner(ClientId id, string? owner)
    {
        if (Find(id) is not { } client || client.Owner == owner)
            return;
        client.Owner = owner;
        setup.Accounts.Sessions[id] = setup.Accounts.Sessions[id] with { Payer = new Payer(owner) };
    }

    /// <summary>Raises <see cref="Accounts.Session.Ordered"/>.</summary>
    public void NoteOrdered(ClientId id, long sequence)
    {
        if (setup.Accounts.Commands.Ledger is not null && setup.Accounts.Sessions.TryGetValue(id, out var session))
            setup.Accounts.Sessions[id] = session with { Ordered = Math.Max(session.Ordered, sequence) };
    }

    public void Sweep(GatewayClient client)
    {
        client.MayWrite = false;
        setup.Accounts.Sessions[client.Id] = setup.Accounts.Sessions[client.Id] with { Settled = client.HighestAtLastSweep };
        client.HighestAtLastSweep = client.HighestExecuted ?? 0;
        ForgetIfIdle(client);
    }

    /// <summary>Subscribes one more connection to the client's results.</summary>
    public void Connect(ClientId id, ClientConnection connection)
    {
        var connections = GetOrAdd(id, connection.Address).Connections;
        if (connections.Count < MaxConnections)
            connections.Add(connection);
        else
            SignedClients.Of(setup.Limits.Format).AddBeyondLimit(connections, connection);
    }

    public void Disconnect(GatewayClient client, ClientConnection connection)
    {
        client.Connections.Remove(connection);
        ForgetIfIdle(client);
    }

    /// <summary>Notifies idle clients too, because the replicas they know may be gone by their next request.</summary>
    public void AnnounceEpoch(Epoch epoch)
    {
        foreach (var connection in _clients.Values.SelectMany(client => client.Connections))
            connection.TellEpoch(epoch);
    }

    public void ForgetIfIdle(GatewayClient client)
    {
        if (client.Connections.Count == 0 && client.Pending.Count == 0 && _clients.Remove(client.Id))
            setup.Accounts.Sessions.TryRemove(client.Id, out _);
    }
}

using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace HotStuff.Cluster.Clients;

/// <summary>The open connections of a <see cref="ClientListener"/>, and their eviction policy.</summary>
internal sealed class ClientConnections(ClientListenerOptions options)
{
    // A new or just answered connection is not idle.
    private static readonly TimeSpan LeastIdle = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ClientConnection, Task> _running = new();
    private readonly Lock _backlog = new();

    /// <summary>Number of connections, including closing ones.</summary>
    public int Count => _running.Count;

    private IEnumerable<ClientConnection> Open => _running.Select(running => running.Key).Where(connection => !connection.IsEnding);

    public void Add(ClientConnection connection, Task running) => _running[connection] = running;

    public void Remove(ClientConnection connection) => _running.TryRemove(connection, out _);

    /// <summary>
    /// Makes room at the limit by evicting the longest idle connection of the address with the most connections. If none is idle, an
    /// address with over half of all connections yields one to another address.
    /// </summary>
    public bool TryMakeRoom(Socket newcomer)
    {
        if (_running.Count < options.MaxConnections)
            return true;
        var open = Open.ToList();
        if (open.Count < options.MaxConnections)
            return true;

        var byAddress = open
            .GroupBy(connection => connection.Address ?? IPAddress.None)
            .ToDictionary(group => group.Key, group => group.Count());
        var (largest, count) = byAddress.MaxBy(address => address.Value);
        var isGreedy = count > options.MaxConnections / 2;
        var isOwn = largest.Equals(AddressOf(newcomer));
        var idle = open.Where(connection => !connection.IsBusy && connection.Idle >= LeastIdle);

        // An address with over half of all connections may evict only its own.
        var ofLargest = open.Where(connection => largest.Equals(connection.Address));
        var leaving = LongestIdle(isGreedy && isOwn ? ofLargest.Intersect(idle) : idle, byAddress);
        if (leaving is null && isGreedy && !isOwn)
            leaving = LongestIdle(ofLargest, byAddress);

        leaving?.End(ClientDisconnect.MadeRoom);
        return leaving is not null;
    }

    /// <summary>Closes the connection with the largest send queue if the total exceeds its limit.</summary>
    public void CheckBacklog()
    {
        lock (_backlog)
        {
            // Closing connections free their queues soon, so they do not count.
            if (Open.Sum(connection => connection.QueuedBytes) > options.MaxQueuedBytesInAll)
                Open.MaxBy(connection => connection.QueuedBytes)?.End(ClientDisconnect.SlowReader);
        }
    }

    public void CheckReading()
    {
        foreach (var (connection, _) in _running)
            connection.CheckReading();
    }

    public async Task CloseAsync()
    {
        foreach (var (connection, running) in _running)
        {
            connection.Close();
            await running;
        }
    }

    private static ClientConnection? LongestIdle(IEnumerable<ClientConnection> connections, Dictionary<IPAddress, int> byAddress) =>
        connections.MaxBy(connection => (byAddress[connection.Address ?? IPAddress.None], connection.Idle));

    private static IPAddress? AddressOf(Socket socket)
    {
        try
        {
            return (socket.RemoteEndPoint as IPEndPoint)?.Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}

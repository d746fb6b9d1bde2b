using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using HotStuff.Transport;

namespace HotStuff.Network;

/// <summary>The open connections of a transport, with the limits and counters that they share. Thread-safe.</summary>
internal sealed class PeerConnections
{
    private readonly ConnectionLimit<SocketConnection> _connections;
    private volatile bool _isClosed;

    /// <summary>Reads <c>akka.remote.sockets</c> of consensus.conf.</summary>
    public PeerConnections(ActorSystem system, Config config)
    {
        Runtime = RuntimeSetup.Of(system);
        MaxConnections = config.GetInt("max-connections");
        MaxQueuedBytes = (int)config.GetByteSize("max-queued-bytes")!.Value;
        MaxFrameBytes = (int)config.GetByteSize("maximum-frame-size")!.Value;
        CurrentMaxBytes = PeerGateSetup.Of(system)?.MaxFrameBytes;
        Counters = TransportCounters.Of(system);
        CatchUp = new CatchUpClock(Runtime.Time);
        Log = new RefusalLog(system, Runtime.Time);
        // The gate limits trusted connections per key. They do not count here, so every peer has room however low the limit is.
        _connections = new(MaxConnections, _ => true, Evict) { IsExempt = connection => connection.IsClosing || connection.IsTrusted };
    }

    public HostRuntime Runtime { get; }

    public int MaxConnections { get; }

    public int MaxQueuedBytes { get; }

    /// <summary>The frame limit of all epochs.</summary>
    public int MaxFrameBytes { get; }

    /// <summary>The frame limit of the current epoch, if it has its own.</summary>
    public Func<int>? CurrentMaxBytes { get; }

    public TransportCounters Counters { get; }

    public CatchUpClock CatchUp { get; }

    public RefusalLog Log { get; }

    /// <summary>Chooses the stream to write to. Measurements slow it down.</summary>
    public Func<Stream, Address, Stream> Slowed { get; init; } = (stream, _) => stream;

    public int Count => _connections.Count;

    /// <summary>Closing connections do not count against the limit, so they may wait for unsent frames only while there are few.</summary>
    public bool MayLinger => Count < 2 * MaxConnections;

    /// <summary>Starts serving a connection that this replica has opened.</summary>
    public SocketConnection AddOutbound(SecuredConnection secured, Address local, Address remote, System.Net.Sockets.Socket? socket)
    {
        var connection = Add(new SocketConnection(secured, local, remote, this) { Socket = socket });
        connection.Trust();
        _ = connection.RunAsync();
        return connection;
    }

    /// <summary>Serves an accepted connection until it ends. At the limit it evicts an unauthenticated one.</summary>
    public Task ServeInboundAsync(IAssociationEventListener listener, SecuredConnection secured, Address local, Address remote)
    {
        _connections.TryMakeRoom((open, _) => Eviction.OldestOfBusiestHost(open, other => other.RemoteAddress.Host));
        var connection = Add(new SocketConnection(secured, local, remote, this));
        listener.Notify(new InboundAssociation(connection));
        return connection.RunAsync();
    }

    public void Forget(SocketConnection connection) => _connections.Remove(connection);

    /// <summary>Closes all connections, including those that are added later.</summary>
    public Task CloseAsync()
    {
        _isClosed = true;
        return Task.WhenAll(_connections.All.Select(connection => Runtime.Relay(connection.CloseAsync())));
    }

    private SocketConnection Add(SocketConnection connection)
    {
        _connections.Add(connection);
        if (_isClosed)
            _ = connection.CloseAsync();
        return connection;
    }

    private void Evict(SocketConnection connection)
    {
        Log.Refuse(TransportRefusal.TooManyConnections, connection.RemoteAddress);
        _ = connection.CloseAsync();
    }
}

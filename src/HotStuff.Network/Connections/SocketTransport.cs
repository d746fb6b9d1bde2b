using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>
/// Socket transport for <c>akka.remote.enabled-transports</c>, wire-compatible with DotNetty. It avoids DotNetty's threads and queues, and
/// bounds each peer's send buffer.
/// </summary>
#pragma warning disable CA1001 // The cancellation source holds nothing to free; Shutdown frees the rest.
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SocketTransport : Akka.Remote.Transport.Transport
#pragma warning restore CA1001
{
    private readonly int _maxConnections;
    private readonly TimeSpan _connectionTimeout;
    private readonly bool _hasReadingThreads;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConnectionLimit<SocketConnection> _connections;
    private readonly ReplicaSecurity? _security;
    private readonly ConnectionLimit<Socket> _securing;
    private readonly CancellationTokenSource _stopping = new();

    // For measurements. The delays to the locations are in milliseconds. Replica i is at location i modulo the number of locations.
    private readonly SlowUplink? _uplink;
    private readonly TimeSpan _delay;
    private readonly int[] _placeDelays;
    private Socket? _listening;
    private Task _accepting = Task.CompletedTask;
    private Address _local = Address.AllSystems;

    /// <summary>Reads <c>akka.remote.sockets</c> of consensus.conf.</summary>
    public SocketTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        _maxConnections = config.GetInt("max-connections");
        _connectionTimeout = config.GetTimeSpan("connection-timeout");
        _hasReadingThreads = config.GetBoolean("reading-threads");
        _delay = config.GetTimeSpan("delay", TimeSpan.Zero);
        _placeDelays = config.HasPath("place-delays") ? [.. config.GetIntList("place-delays")] : [];
        if (config.GetLong("bandwidth") is var bandwidth && (bandwidth > 0 || _delay > TimeSpan.Zero || _placeDelays.Length > 0))
            (_uplink = new SlowUplink(bandwidth, TimeProvider.System)).Start();
        MaxQueuedBytes = (int)config.GetByteSize("max-queued-bytes")!.Value;
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size")!.Value;
        CurrentMaxBytes = PeerGateSetup.Of(system)?.MaxFrameBytes;
        _security = system.Settings.Setup.Get<ReplicaSecurity>().GetOrElse(null!);
        Counters = TransportCounters.Of(system);
        Log = new RefusalLog(system, TimeProvider.System);
        _connections = new(_maxConnections, connection => !connection.IsTrusted, Evict) { IsClosing = connection => connection.IsClosing };
        _securing = new(_maxConnections, _ => true, socket => socket.Dispose());
    }

    /// <summary>Current frame limit; null means the configured one.</summary>
    internal Func<int>? CurrentMaxBytes { get; }

    internal int MaxQueuedBytes { get; }

    internal TransportCounters Counters { get; }

    internal CatchUpClock CatchUp { get; } = new(TimeProvider.System);

    internal RefusalLog Log { get; }

    internal int Connections => _connections.Count;

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var addresses = await TcpPort.ResolveAsync(Config.GetString("hostname"), CancellationToken.None);
        var address = Array.Find(addresses, one => one.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0];
        _listening = TcpPort.Listen(address, Config.GetInt("port"));
        var port = ((IPEndPoint)_listening.LocalEndPoint!).Port;
        _local = new Address(SchemeIdentifier, System.Name, Config.GetString("public-hostname"), port);
        _accepting = AcceptAsync(_listening);
        return (_local, _listener);
    }

    /// <inheritdoc/>
    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        ArgumentNullException.ThrowIfNull(remoteAddress);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            timeout.CancelAfter(_connectionTimeout);
            await socket.ConnectAsync(remoteAddress.Host, remoteAddress.Port!.Value, timeout.Token);
            // Linux can connect an unused ephemeral port to itself, which blocks later listeners.
            if (Equals(socket.LocalEndPoint, socket.RemoteEndPoint))
                throw new SocketException((int)SocketError.ConnectionRefused);
            TcpPort.Prepare(socket);
            var secured = _security is null
                ? new SecuredConnection(new NetworkStream(socket, ownsSocket: true))
                : await _security.SecureOutboundAsync(socket, remoteAddress, timeout.Token);
            if (secured.Problem is { } problem)
                Log.Refuse(secured.Refusal, remoteAddress, problem);
            if (secured.Stream is null)
                throw new IOException($"it {secured.Problem}");

            var connection = Open(secured, remoteAddress, socket);
            connection.Trust();
            _ = connection.RunAsync();
            return connection;
        }
        catch (Exception exception) when (exception
            is SocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            socket.Dispose();
            throw new InvalidAssociationException(
                $"{remoteAddress.Host}:{remoteAddress.Port} cannot be reached: {exception.Message}", exception);
        }
    }

    /// <inheritdoc/>
    public override async Task<bool> Shutdown()
    {
        await _stopping.CancelAsync();
        _listening?.Dispose();
        _listener.TrySetCanceled();
        await _accepting;
        await Task.WhenAll(_connections.All.Select(connection => connection.CloseAsync()));
        _uplink?.Stop();
        return true;
    }

    /// <summary>The stream to write to: through the slow uplink, if there is one.</summary>
    internal Stream Slowed(Stream stream, Address remote)
    {
        var place = _placeDelays.Length > 0 ? PeerGateSetup.Of(System)?.ReplicaAt(remote)?.Index % _placeDelays.Length : null;
        return _uplink?.Connect(stream, _delay + TimeSpan.FromMilliseconds(place is { } index ? _placeDelays[index] : 0)) ?? stream;
    }

    internal void Forget(SocketConnection connection) => _connections.Remove(connection);

    private async Task AcceptAsync(Socket listening)
    {
        try
        {
            var listener = await _listener.Task;
            await TcpPort.AcceptAsync(listening, (socket, from) => Accept(listener, socket, from), TimeProvider.System, _stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // Shut down before Akka.Remote had started.
        }
    }

    private void Accept(IAssociationEventListener listener, Socket socket, IPEndPoint from)
    {
        var address = from.Address.IsIPv4MappedToIPv6 ? from.Address.MapToIPv4() : from.Address;
        var remote = new Address(SchemeIdentifier, System.Name, HostNames.InAddress(address.ToString()), from.Port);
        if (_hasReadingThreads)
            ReadingThreads.Serve(socket, stream => ServeAsync(listener, socket, stream, remote));
        else
            _ = ServeAsync(listener, socket, new NetworkStream(socket, ownsSocket: true), remote);
    }

    private async Task ServeAsync(IAssociationEventListener listener, Socket socket, NetworkStream stream, Address remote)
    {
        try
        {
            var secured = _security is null ? new SecuredConnection(stream) : await SecureAsync(_security, socket, stream, remote);
            if (secured.Stream is not null && TryAdmit(listener, secured, remote) is { } connection)
                await connection.RunAsync();
        }
        catch (Exception exception)
        {
            // An unhandled exception on a dedicated thread would let an attacker crash the process.
            System.Log.Error(exception, "the connection from {0} ended", remote);
        }
        finally
        {
            _securing.Remove(socket);
            socket.Dispose();
        }
    }

    /// <summary>Secures a connection within the timeout. At the limit, evicts the oldest pending one.</summary>
    private async Task<SecuredConnection> SecureAsync(ReplicaSecurity security, Socket socket, NetworkStream stream, Address remote)
    {
        _securing.TryMakeRoom();
        _securing.Add(socket);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(_connectionTimeout);
        var secured = await security.SecureInboundAsync(socket, stream, timeout.Token);
        _securing.Remove(socket);
        if (secured.Problem is { } problem && !_stopping.IsCancellationRequested)
            Log.Refuse(secured.Refusal, remote, problem);
        return secured;
    }

    private SocketConnection? TryAdmit(IAssociationEventListener listener, SecuredConnection secured, Address remote)
    {
        // Closing connections linger and do not count against the limit. So also limit all connections, including those, to twice as many.
        var isCrowded = _connections.Count >= 2 * _maxConnections && _connections.Open.Count() < _maxConnections;
        if (isCrowded || !_connections.TryMakeRoom())
        {
            Log.Refuse(TransportRefusal.TooManyConnections, remote);
            secured.Stream!.Dispose();
            return null;
        }

        var connection = Open(secured, remote);
        listener.Notify(new InboundAssociation(connection));
        return connection;
    }

    private void Evict(SocketConnection connection)
    {
        Log.Refuse(TransportRefusal.TooManyConnections, connection.RemoteAddress);
        _ = connection.CloseAsync();
    }

    private SocketConnection Open(SecuredConnection secured, Address remote, Socket? socket = null)
    {
        var connection = new SocketConnection(secured, _local, remote, this) { Socket = socket };
        _connections.Add(connection);
        // Shutdown may have missed this connection.
        if (_stopping.IsCancellationRequested)
            _ = connection.CloseAsync();
        return connection;
    }
}

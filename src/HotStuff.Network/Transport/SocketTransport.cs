using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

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
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    private readonly string _bindHost;
    private readonly string _host;
    private readonly int _port;
    private readonly int _maxConnections;
    private readonly TimeSpan _connectionTimeout;
    private readonly bool _hasReadingThreads;
    private readonly RefusalLog _log;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<SocketConnection, bool> _connections = new();
    private readonly IConnectionSecurity? _security;
    private readonly ConcurrentDictionary<Socket, long> _arriving = new();
    private readonly CancellationTokenSource _stopping = new();
    private Socket? _listening;
    private Task _accepting = Task.CompletedTask;
    private Address _local = Address.AllSystems;

    /// <summary>Reads <c>akka.remote.sockets</c> of consensus.conf.</summary>
    public SocketTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        _bindHost = config.GetString("hostname");
        _host = config.GetString("public-hostname");
        _port = config.GetInt("port");
        _maxConnections = config.GetInt("max-connections");
        _connectionTimeout = config.GetTimeSpan("connection-timeout");
        _hasReadingThreads = config.GetBoolean("reading-threads");
        Delay = config.GetTimeSpan("delay", TimeSpan.Zero);
        MaxQueuedBytes = (int)config.GetByteSize("max-queued-bytes")!.Value;
        MaxFrameBytes = (int)config.GetByteSize("maximum-frame-size")!.Value;
        MaximumPayloadBytes = MaxFrameBytes;
        LongestNow = system.Settings.Setup.Get<PeerGateSetup>() is { HasValue: true } setup ? setup.Value.MaxFrameBytes : null;
        _security = system.Settings.Setup.Get<ConnectionSecuritySetup>() is { HasValue: true } secured ? secured.Value.Security : null;
        Counters = TransportCounters.Of(system);
        _log = new RefusalLog(system, TimeProvider.System);
    }

    internal int MaxFrameBytes { get; }

    /// <summary>Current frame limit; null means <see cref="MaxFrameBytes"/>.</summary>
    internal Func<int>? LongestNow { get; }

    internal int MaxQueuedBytes { get; }

    /// <summary>Simulated send latency.</summary>
    internal TimeSpan Delay { get; }

    internal TransportCounters Counters { get; }

    internal int Connections => _connections.Count;

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <inheritdoc/>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var address = await ResolveAsync(_bindHost);
        _listening = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _listening.Bind(new IPEndPoint(address, _port));
            _listening.Listen();
        }
        catch (SocketException)
        {
            _listening.Dispose();
            throw;
        }

        _local = new Address(SchemeIdentifier, System.Name, _host, ((IPEndPoint)_listening.LocalEndPoint!).Port);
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
            Prepare(socket);
            var secured = _security is null
                ? new SecuredConnection(new NetworkStream(socket, ownsSocket: true))
                : await _security.SecureOutboundAsync(socket, remoteAddress, timeout.Token);
            if (secured.Problem is { } problem)
                _log.Refuse(secured.Refusal, remoteAddress, problem);
            if (secured.Stream is null)
                throw new IOException($"it {secured.Problem}");

            var connection = Open(secured, remoteAddress);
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
        await Task.WhenAll(_connections.Keys.Select(connection => connection.CloseAsync()));
        return true;
    }

    internal void Forget(SocketConnection connection) => _connections.TryRemove(connection, out _);

    internal void Refuse(TransportRefusal reason, Address remote) => _log.Refuse(reason, remote);

    private static async Task<IPAddress> ResolveAsync(string host)
    {
        if (IPAddress.TryParse(host, out var address))
            return address;
        var addresses = await Dns.GetHostAddressesAsync(host);
        return addresses.FirstOrDefault(candidate => candidate.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0];
    }

    private async Task AcceptAsync(Socket listening)
    {
        try
        {
            var listener = await _listener.Task;
            while (true)
            {
                if (await TryAcceptAsync(listening) is { } socket && AddressOf(socket) is { } remote)
                    Accept(listener, socket, remote);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // Shut down.
        }
    }

    private void Accept(IAssociationEventListener listener, Socket socket, Address remote)
    {
        try
        {
            Prepare(socket);
        }
        catch (SocketException)
        {
            // Already closed; keep accepting others.
            socket.Dispose();
            return;
        }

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
            // Unhandled on a dedicated thread, this would let an attacker end the process.
            System.Log.Error(exception, "the connection from {0} ended", remote);
        }
        finally
        {
            _arriving.TryRemove(socket, out _);
            socket.Dispose();
        }
    }

    /// <summary>Secures a connection within the timeout. At the limit, evicts the oldest pending one.</summary>
    private async Task<SecuredConnection> SecureAsync(IConnectionSecurity security, Socket socket, NetworkStream stream, Address remote)
    {
        _arriving[socket] = TimeProvider.System.GetTimestamp();
        if (_arriving.Count > _maxConnections)
            _arriving.MinBy(arriving => arriving.Value).Key.Dispose();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        timeout.CancelAfter(_connectionTimeout);
        var secured = await security.SecureInboundAsync(socket, stream, timeout.Token);
        _arriving.TryRemove(socket, out _);
        if (secured.Problem is { } problem && !_stopping.IsCancellationRequested)
            _log.Refuse(secured.Refusal, remote, problem);
        return secured;
    }

    private SocketConnection? TryAdmit(IAssociationEventListener listener, SecuredConnection secured, Address remote)
    {
        if (_connections.Count >= _maxConnections && !TryMakeRoom())
        {
            Refuse(TransportRefusal.TooManyConnections, remote);
            secured.Stream!.Dispose();
            return null;
        }

        var connection = Open(secured, remote);
        listener.Notify(new InboundAssociation(connection));
        return connection;
    }

    private static void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
    }

    /// <summary>Evicts the oldest unauthenticated connection, so attackers cannot keep the port full.</summary>
    private bool TryMakeRoom()
    {
        var open = _connections.Keys.Where(connection => !connection.IsClosing).ToList();
        if (open.Count < _maxConnections)
            return _connections.Count < 2 * _maxConnections;
        if (open.Where(connection => !connection.IsTrusted).MinBy(connection => connection.Since) is not { } oldest)
            return false;
        Refuse(TransportRefusal.TooManyConnections, oldest.RemoteAddress);
        _ = oldest.CloseAsync();
        return true;
    }

    private async Task<Socket?> TryAcceptAsync(Socket listening)
    {
        try
        {
            return await listening.AcceptAsync(_stopping.Token);
        }
        catch (SocketException)
        {
            // The connection is gone, or descriptors ran out.
            await Task.Delay(AcceptPause, _stopping.Token);
            return null;
        }
    }

    private Address? AddressOf(Socket socket)
    {
        try
        {
            var remote = (IPEndPoint)socket.RemoteEndPoint!;
            var address = remote.Address.IsIPv4MappedToIPv6 ? remote.Address.MapToIPv4() : remote.Address;
            return new Address(SchemeIdentifier, System.Name, HostNames.InAddress(address.ToString()), remote.Port);
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }

    private SocketConnection Open(SecuredConnection secured, Address remote)
    {
        var connection = new SocketConnection(secured, _local, remote, this);
        _connections[connection] = true;
        // Shutdown may have missed this connection.
        if (_stopping.IsCancellationRequested)
            _ = connection.CloseAsync();
        return connection;
    }
}

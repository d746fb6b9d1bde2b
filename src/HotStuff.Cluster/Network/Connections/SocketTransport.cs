using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>Akka.Remote's transport on TCP. Unlike the built-in one, it has TLS with the replicas' keys, and bounded buffers.</summary>
#pragma warning disable CA1001 // The cancellation source holds nothing to free; Shutdown frees the rest.
internal sealed class SocketTransport : Akka.Remote.Transport.Transport
#pragma warning restore CA1001
{
    private readonly TimeSpan _connectionTimeout;
    private readonly bool _hasReadingThreads;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerConnections _connections;
    private readonly ReplicaSecurity? _security;
    private readonly ConnectionLimit<Securing> _securing;
    private readonly CancellationTokenSource _stopping = new();

    // For measurements. The delays to the locations are in milliseconds. Replica i is at location i modulo the number of locations.
    private readonly SlowUplink? _uplink;
    private readonly TimeSpan _delay;
    private readonly int[] _placeDelays;
    private TcpPort? _listening;
    private Task _accepting = Task.CompletedTask;
    private Address _local = Address.AllSystems;

    /// <summary>Reads <c>akka.remote.sockets</c> of consensus.conf.</summary>
    public SocketTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        _connectionTimeout = config.GetTimeSpan("connection-timeout");
        _hasReadingThreads = config.GetBoolean("reading-threads");
        _delay = config.GetTimeSpan("delay", TimeSpan.Zero);
        _placeDelays = config.HasPath("place-delays") ? [.. config.GetIntList("place-delays")] : [];
        if (config.GetLong("bandwidth") is var bandwidth && (bandwidth > 0 || _delay > TimeSpan.Zero || _placeDelays.Length > 0))
            (_uplink = new SlowUplink(bandwidth, Time)).Start();
        _connections = new PeerConnections(system, config) { Slowed = Slowed };
        MaximumPayloadBytes = _connections.MaxFrameBytes;
        _security = system.Settings.Setup.Get<ReplicaSecurity>().GetOrElse(null!);
        _securing = new(_connections.MaxConnections, _ => true, pending => pending.Socket.Dispose());
    }

    internal int Connections => _connections.Count;

    private static TimeProvider Time => HostRuntime.Default.Time;

    private RefusalLog Log => _connections.Log;

    public override bool IsResponsibleFor(Address remote) => true;

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var addresses = await HostAddresses.ToListenOnAsync(Config.GetString("hostname"), CancellationToken.None);
        _listening = TcpPort.Listen(addresses, Config.GetInt("port"));
        BoundAddresses.Of(System).EndPoints = _listening.LocalEndPoints;
        var port = _listening.LocalEndPoints[0].Port;
        _local = new Address(SchemeIdentifier, System.Name, Config.GetString("public-hostname"), port);
        _accepting = AcceptAsync(_listening);
        return (_local, _listener);
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        Socket? socket = null;
        try
        {
            using var timeout = new Deadline(_connectionTimeout, Time, _stopping.Token);
            socket = await TcpDialer.ConnectAsync(remoteAddress.Host, remoteAddress.Port!.Value, timeout.Token);
            var secured = _security is null
                ? new SecuredConnection(new NetworkStream(socket, ownsSocket: true))
                : await _security.SecureOutboundAsync(socket, remoteAddress, timeout.Token);
            if (secured.Problem is { } problem)
                Log.Refuse(secured.Refusal, remoteAddress, problem);
            if (secured.Stream is null)
                throw new IOException($"it {secured.Problem}");

            return _connections.AddOutbound(secured, _local, remoteAddress, socket);
        }
        catch (Exception exception) when (exception
            is SocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            socket?.Dispose();
            throw new InvalidAssociationException(
                $"{remoteAddress.Host}:{remoteAddress.Port} cannot be reached: {exception.Message}", exception);
        }
    }

    public override async Task<bool> Shutdown()
    {
        await HostRuntime.Default.CancelAsync(_stopping);
        _listening?.Dispose();
        _listener.TrySetCanceled();
        await _accepting;
        await _connections.CloseAsync();
        _uplink?.Stop();
        return true;
    }

    /// <summary>The stream to write to: through the slow uplink, if there is one.</summary>
    private Stream Slowed(Stream stream, Address remote)
    {
        var place = _placeDelays.Length > 0 ? PeerGateSetup.Of(System)?.ReplicaAt(remote)?.Index % _placeDelays.Length : null;
        return _uplink?.Connect(stream, _delay + TimeSpan.FromMilliseconds(place is { } index ? _placeDelays[index] : 0)) ?? stream;
    }

    private async Task AcceptAsync(TcpPort listening)
    {
        try
        {
            var listener = await _listener.Task;
            await listening.AcceptAsync((socket, from) => Accept(listener, socket, from), Time, _stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // Shut down before Akka.Remote had started.
        }
    }

    private void Accept(IAssociationEventListener listener, Socket socket, IPEndPoint from)
    {
        var remote = new Address(SchemeIdentifier, System.Name, HostNames.InAddress(from.Address.ToString()), from.Port);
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
            if (secured.Stream is not null)
                await _connections.ServeInboundAsync(listener, secured, _local, remote);
        }
        catch (Exception exception)
        {
            // An unhandled exception on a dedicated thread would let an attacker crash the process.
            System.Log.Error(exception, "the connection from {0} ended", remote);
        }
        finally
        {
            socket.Dispose();
        }
    }

    /// <summary>Secures a connection within the timeout. At the limit, evicts a pending one.</summary>
    private async Task<SecuredConnection> SecureAsync(ReplicaSecurity security, Socket socket, NetworkStream stream, Address remote)
    {
        var pending = new Securing(socket, remote.Host);
        _securing.TryMakeRoom((open, _) => Eviction.OldestOfBusiestHost(open, other => other.Host));
        _securing.Add(pending);
        try
        {
            using var timeout = new Deadline(_connectionTimeout, Time, _stopping.Token);
            var secured = await security.SecureInboundAsync(stream, timeout.Token);
            if (secured.Problem is { } problem && !_stopping.IsCancellationRequested)
                Log.Refuse(secured.Refusal, remote, problem);
            return secured;
        }
        finally
        {
            _securing.Remove(pending);
        }
    }

    private sealed record Securing(Socket Socket, string? Host);
}

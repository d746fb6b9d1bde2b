using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using HotStuff.Client.Wire;

namespace HotStuff.Cluster.Clients;

/// <summary>
/// The TCP listener for clients, which share neither connections nor threads with replica traffic. Memory is bounded by the connection
/// limit and each connection's buffers.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ClientListener : IAsyncDisposable
{
    // Excess connections that stay open just to receive their refusal.
    private const int MaxRefusals = 64;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    // A slow reader could flood the log by reconnecting.
    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromMinutes(1);

    private readonly ClientListenerOptions _options;
    private readonly IClientHandler _handler;
    private readonly Socket _socket;
    private readonly CancellationTokenSource _stop = new();
    private readonly ClientConnections _connections;
    private readonly long[] _disconnects = new long[Enum.GetValues<ClientDisconnect>().Length];
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Traffic _traffic = new();
    private readonly SharedCredit _credit;
    private readonly ITimer _checking;
    private readonly Task _accepting;
    private long _accepted;
    private long _warned;
    private int _isDisposed;

    private ClientListener(ClientListenerOptions options, IClientHandler handler, Socket socket)
    {
        _options = options;
        _handler = handler;
        _socket = socket;
        _connections = new ClientConnections(options);
        _credit = new SharedCredit(options.MaxQueuedBytesInAll, _traffic);
        LocalEndPoint = (IPEndPoint)socket.LocalEndPoint!;
        _checking = options.TimeProvider.CreateTimer(_ => _connections.CheckReading(), null, CheckInterval, CheckInterval);
        _accepting = Task.Run(AcceptAsync);
    }

    /// <summary>The address and port in use.</summary>
    public IPEndPoint LocalEndPoint { get; }

    /// <summary>Open connections, including refused ones not yet closed.</summary>
    public int Connections => _connections.Count;

    /// <summary>Connections ever accepted.</summary>
    public long Accepted => Interlocked.Read(ref _accepted);

    /// <summary>Bytes of frames sent to clients.</summary>
    public long BytesSent => _traffic.Sent;

    /// <summary>Bytes of frames received from clients.</summary>
    public long BytesReceived => _traffic.Received;

    internal long BytesQueued => _traffic.Queued;

    /// <summary>Faults if the handler throws, which is fatal. It never completes otherwise.</summary>
    public Task Failed => _failed.Task;

    /// <summary>How many connections ended for this reason.</summary>
    public long Disconnects(ClientDisconnect reason) => Interlocked.Read(ref _disconnects[(int)reason]);

    /// <summary>Begins to listen.</summary>
    /// <exception cref="ArgumentException"><see cref="ClientListenerOptions.Signatures"/> does not match the limits.</exception>
    /// <exception cref="IOException">The address cannot be bound. The one-line message names it and the reason.</exception>
    public static async Task<ClientListener> StartAsync(
        ClientListenerOptions options, IClientHandler handler, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(handler);
        if (options.Limits.SignedCommands != (options.Signatures is not null))
            throw new ArgumentException("Signatures must be there where clients sign their commands, and only there", nameof(options));
        Socket? socket = null;
        try
        {
            var address = IPAddress.TryParse(options.Host, out var parsed)
                ? parsed
                : (await Dns.GetHostAddressesAsync(options.Host, cancellation))[0];
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, options.Port));
            socket.Listen(512);
            return new ClientListener(options, handler, socket);
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            var why = e.SocketErrorCode == SocketError.AddressAlreadyInUse ? "the port is in use" : e.Message;
            throw new IOException($"cannot listen for clients on {HostNames.WithPort(options.Host, options.Port)}: {why}", e);
        }
    }

    /// <summary>Stops listening, closes all connections and waits for them to end.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;

        await _stop.CancelAsync();
        await _checking.DisposeAsync();
        _socket.Dispose();
        await _accepting;
        await _connections.CloseAsync();

        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            Socket socket;
            try
            {
                socket = await _socket.AcceptAsync(_stop.Token);
            }
            catch (Exception e)
                when (_stop.IsCancellationRequested && e is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // The client reset the connection, or handles ran out. The next accept may succeed.
                await Task.Delay(TimeSpan.FromMilliseconds(10), _options.TimeProvider, CancellationToken.None);
                continue;
            }

            Interlocked.Increment(ref _accepted);
            if (_connections.Count >= _options.MaxConnections + MaxRefusals)
            {
                _connections.TryMakeRoom(socket);
                socket.Dispose();
                Count(ClientDisconnect.TooManyConnections);
                continue;
            }

            var isRefused = !_connections.TryMakeRoom(socket);
            Begin(socket, isRefused);
        }
    }

    private void Begin(Socket socket, bool isRefused)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        var connection = new ClientConnection(
            socket.RemoteEndPoint, _options, _handler, isRefused, _traffic, _credit, _connections.CheckBacklog);

        // The connection is listed before it runs, so that it cannot end first.
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _connections.Add(connection, ServeAsync(connection, socket, started.Task));
        started.SetResult();
    }

    private async Task ServeAsync(ClientConnection connection, Socket socket, Task started)
    {
        await started;
        try
        {
            var reason = await connection.RunAsync(socket);
            Count(reason);
            if (reason == ClientDisconnect.SlowReader)
                WarnOfSlow(connection);
        }
        catch (Exception e)
        {
            _failed.TrySetException(e);
        }
        finally
        {
            _connections.Remove(connection);
        }
    }

    private void WarnOfSlow(ClientConnection connection)
    {
        var (before, now) = (Interlocked.Read(ref _warned), _options.TimeProvider.GetTimestamp());
        if ((before != 0 && _options.TimeProvider.GetElapsedTime(before, now) < BetweenWarnings)
            || Interlocked.CompareExchange(ref _warned, now, before) != before)
            return;
        _options.Warn?.Invoke(
            $"disconnected the client at {connection.Remote}: it does not read what is sent to it "
            + $"({Disconnects(ClientDisconnect.SlowReader)} so far; the next line about this not before {BetweenWarnings.TotalSeconds} s)");
    }

    private void Count(ClientDisconnect reason) => Interlocked.Increment(ref _disconnects[(int)reason]);
}

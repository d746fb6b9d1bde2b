using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Cluster;

namespace HotStuff.Operator;

/// <summary>Server of the operator command port.</summary>
/// <remarks>
/// It listens beyond loopback only with authentication, and serves nothing before that succeeds. Bad input closes only its own connection.
/// </remarks>
public sealed class CommandHost : IAsyncDisposable
{
    private readonly CommandHostOptions _options;
    private readonly CommandCatalog _catalog;
    private readonly OperatorContext _context;
    private readonly Socket _socket;
    private readonly byte[]? _tokenDigest;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<Socket, (CommandSession Session, Task Running)> _connections = new();
    private readonly Task _accepting;
    private int _isDisposed;

    private CommandHost(CommandHostOptions options, CommandCatalog catalog, OperatorContext context, Socket socket)
    {
        _options = options;
        _catalog = catalog;
        _context = context;
        _socket = socket;
        _tokenDigest = options.Token is { } token ? SHA256.HashData(Encoding.UTF8.GetBytes(token)) : null;
        LocalEndPoint = (IPEndPoint)socket.LocalEndPoint!;
        _accepting = Task.Run(AcceptAsync);
    }

    /// <summary>The address and port in use.</summary>
    public IPEndPoint LocalEndPoint { get; }

    /// <summary>Connections open now.</summary>
    public int Connections => _connections.Count;

    /// <summary>Starts listening.</summary>
    /// <exception cref="SettingsException">The address is unusable, or is not loopback and authentication is off.</exception>
    public static async Task<CommandHost> StartAsync(
        CommandHostOptions options, CommandCatalog catalog, OperatorContext context, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        Socket? socket = null;
        try
        {
            var address = IPAddress.TryParse(options.Host, out var parsed)
                ? parsed
                : (await Dns.GetHostAddressesAsync(options.Host, cancellation))[0];
            options.RequireAuthentication(address);
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, options.Port));
            socket.Listen(64);
            if (context.Member is IOperatedNode node && options.Security is { Expiry: not null } security)
                node.Expiries[Expiring.CommandsCertificate] = () => security.Expiry.Value;
            return new CommandHost(options, catalog, context, socket);
        }
        catch (SocketException exception)
        {
            socket?.Dispose();
            throw ListenProblem.Of("commands", "host", options.Host, options.Port, exception);
        }
    }

    /// <summary>Stops listening and ends all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        await _stop.CancelAsync();
        _socket.Dispose();
        await _accepting;
        await Task.WhenAll(_connections.Values.Select(connection => connection.Running));
        _stop.Dispose();
        _options.Security?.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                Begin(await _socket.AcceptAsync(_stop.Token));
            }
            catch (Exception e) when (
                _stop.IsCancellationRequested && e is OperationCanceledException or SocketException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // Reset by the caller, or out of handles. The next accept may succeed.
                await Task.Delay(TimeSpan.FromMilliseconds(10), _options.TimeProvider, CancellationToken.None);
            }
        }
    }

    private void Begin(Socket socket)
    {
        if (_connections.Count >= _options.MaxConnections && !TryMakeRoom())
        {
            socket.Dispose();
            return;
        }

        // The connection is listed before it runs, so that it cannot end first.
        var listed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var session = new CommandSession(_options, _tokenDigest, _catalog, _context, CallerOf(socket));
        _connections[socket] = (session, ServeAsync(socket, session, listed.Task));
        listed.SetResult();
    }

    /// <summary>Closes the longest idle connection; false if all are busy.</summary>
    private bool TryMakeRoom()
    {
        var idle = _connections.Where(connection => !connection.Value.Session.IsBusy).ToList();
        if (idle.Count == 0)
            return false;
        var oldest = idle.MinBy(connection => connection.Value.Session.IdleSince).Key;
        _connections.TryRemove(oldest, out _);
        oldest.Dispose();
        return true;
    }

    private static string CallerOf(Socket socket)
    {
        try
        {
            return socket.RemoteEndPoint?.ToString() ?? "";
        }
        catch (SocketException)
        {
            // Already disconnected.
            return "";
        }
    }

    private async Task ServeAsync(Socket socket, CommandSession session, Task listed)
    {
        await listed;
        try
        {
            socket.NoDelay = true;
            // Detects stream readers that vanish silently.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            await using var stream = new NetworkStream(socket, ownsSocket: false);
            await session.RunAsync(stream, _stop.Token);
        }
        catch (Exception exception) when (exception is SocketException or IOException or ObjectDisposedException)
        {
            // The caller disconnected early.
        }
        catch (Exception exception)
        {
            // A bug costs only this connection.
            _context.Log.Note($"a connection of an operator failed: {exception.Message.ReplaceLineEndings(" ")}");
        }
        finally
        {
            _connections.TryRemove(socket, out _);
            socket.Dispose();
        }
    }
}

using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Cluster;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>Server of the operator command port.</summary>
/// <remarks>
/// It listens beyond loopback only with authentication, and serves nothing before that succeeds. Bad input closes only its own connection.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CommandHost : IAsyncDisposable
{
    private readonly CommandHostOptions _options;
    private readonly CommandCatalog _catalog;
    private readonly OperatorContext _context;
    private readonly TcpPort _port;
    private readonly byte[]? _tokenDigest;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConnectionLimit<Caller> _connections;
    private readonly Task _accepting;
    private int _isDisposed;

    private CommandHost(CommandHostOptions options, CommandCatalog catalog, OperatorContext context, TcpPort port)
    {
        _options = options;
        _catalog = catalog;
        _context = context;
        _port = port;
        _tokenDigest = options.Token is { } token ? SHA256.HashData(Encoding.UTF8.GetBytes(token)) : null;
        _connections = new(options.MaxConnections, caller => !caller.Session.IsBusy, caller => caller.Socket.Dispose())
        {
            Rank = caller => caller.Session.IdleSince,
        };
        _accepting = Task.Run(() => port.AcceptAsync(Begin, options.TimeProvider, _stop.Token));
    }

    /// <summary>The first address in use, with the port.</summary>
    public IPEndPoint LocalEndPoint => LocalEndPoints[0];

    internal IReadOnlyList<IPEndPoint> LocalEndPoints => _port.LocalEndPoints;

    /// <summary>Connections open now.</summary>
    public int Connections => _connections.Open.Count();

    /// <summary>Starts listening.</summary>
    /// <exception cref="SettingsException">The address is unusable, or is not loopback and authentication is off.</exception>
    public static async Task<CommandHost> StartAsync(
        CommandHostOptions options, CommandCatalog catalog, OperatorContext context, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        try
        {
            var addresses = options.Permitted(await HostAddresses.ToListenOnAsync(options.Host, cancellation));
            var port = TcpPort.Listen(addresses, options.Port, backlog: 64);
            if (context.Member is IOperatedNode node && options.Security is { } security)
                ExpiryMetric.Fill(node.Expiries, security.Expirable);
            return new CommandHost(options, catalog, context, port);
        }
        catch (SocketException exception)
        {
            throw ListenProblem.Of("commands", "host", options.Host, options.Port, exception);
        }
    }

    /// <summary>Stops listening and ends all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        await _stop.CancelAsync();
        _port.Dispose();
        await _accepting;
        await _connections.WhenRemoved();
        _stop.Dispose();
        _options.Security?.Dispose();
    }

    private void Begin(Socket socket, IPEndPoint remote)
    {
        if (!_connections.TryMakeRoom())
        {
            socket.Dispose();
            return;
        }

        var session = new CommandSession(_options, _tokenDigest, _catalog, _context, remote.ToString());
        _connections.Serve(new Caller(socket, session), () => ServeAsync(socket, session));
    }

    private async Task ServeAsync(Socket socket, CommandSession session)
    {
        try
        {
            await using var stream = new NetworkStream(socket, ownsSocket: false);
            await session.RunAsync(stream, _stop.Token);
        }
        catch (Exception exception) when (exception is SocketException or IOException or ObjectDisposedException)
        {
            // The caller disconnected early.
        }
        catch (Exception exception)
        {
            // A bug closes only this connection.
            _context.Log.Note($"a connection of an operator failed: {exception.Message.ReplaceLineEndings(" ")}");
        }
        finally
        {
            socket.Dispose();
        }
    }

    private sealed record Caller(Socket Socket, CommandSession Session);
}

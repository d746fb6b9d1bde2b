using System.Net;
using System.Net.Sockets;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>Server of the operator command port.</summary>
/// <remarks>
/// Every caller needs a token or a certificate, and is served nothing before it has shown them. Bad input closes only its own connection.
/// </remarks>
internal sealed class CommandHost : IAsyncDisposable
{
    private readonly CommandHostOptions _options;
    private readonly CommandCatalog _catalog;
    private readonly OperatorContext _context;
    private readonly TcpPort _port;
    private readonly NodeToken? _generated;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConnectionLimit<Caller> _connections;
    private readonly Task _accepting;
    private int _isDisposed;

    private CommandHost(CommandHostOptions options, CommandCatalog catalog, OperatorContext context, TcpPort port, NodeToken? generated)
    {
        _options = options;
        _catalog = catalog;
        _context = context;
        _port = port;
        _generated = generated;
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
    /// <exception cref="SettingsException">The address is unusable.</exception>
    /// <exception cref="ConfigurationProblemException">The options have no credentials, and no token can be written.</exception>
    public static async Task<CommandHost> StartAsync(
        CommandHostOptions options, CommandCatalog catalog, OperatorContext context, CancellationToken cancellation = default)
    {
        var node = context.Member as IOperatedNode;
        var hasCredentials = options.Token is not null || options.Security is { AsksForCertificate: true };
        var generated = hasCredentials ? null : NodeToken.Open(node?.DataDirectory, TokenChallenge.Section);
        try
        {
            var port = TcpPort.Listen(await HostAddresses.ToListenOnAsync(options.Host, cancellation), options.Port, backlog: 64);
            if (node is not null && options.Security is { } security)
                ExpiryMetric.Fill(node.Expiries, security.Expirable);
            return new CommandHost(options, catalog, context, port, generated);
        }
        catch (Exception exception)
        {
            generated?.Dispose();
            if (exception is SocketException cause)
                throw ListenProblem.Of("commands", "host", options.Host, options.Port, cause);
            throw;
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
        _generated?.Dispose();
        _options.Security?.Dispose();
    }

    private void Begin(Socket socket, IPEndPoint remote)
    {
        if (!_connections.TryMakeRoom())
        {
            socket.Dispose();
            return;
        }

        var session = new CommandSession(_options, _generated, _catalog, _context, remote.ToString());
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

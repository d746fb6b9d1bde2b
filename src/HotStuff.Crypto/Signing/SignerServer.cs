using System.Net.Sockets;
using System.Security.Authentication;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Serves one node at a time: two nodes for one replica indicate operator error or theft.</summary>
internal sealed class SignerServer : IDisposable
{
    private const int MaxStrangers = 100;

    private readonly SignerListener _listener;
    private readonly SignerSetup _setup;
    private readonly string? _tokenFile;
    private readonly Lock _lock = new();
    private readonly Dictionary<NetworkStream, Task> _connections = [];

    // Unauthenticated connections.
    private readonly List<NetworkStream> _strangers = [];
    private readonly Thread _thread;
    private bool _isServing;
    private int _hasEnded;

    private SignerServer(SignerSetup setup, SignerListener listener, string? tokenFile)
    {
        (_setup, _listener, _tokenFile) = (setup, listener, tokenFile);
        _thread = new Thread(Accept) { IsBackground = true, Name = "signer port" };
        _thread.Start();
    }

    public ReplicaId Replica => _setup.Greeting.Replica;

    /// <summary>Faults when the record cannot be written. Recorded statements are then no longer signed.</summary>
    public Task WhenFailed => _setup.Desk.WhenFailed;

    /// <summary>Starts the server; nodes can connect on return. Several threads call <paramref name="log"/>.</summary>
    /// <exception cref="ConfigurationProblemException">
    /// A file or the address is unusable, the key is locked, or a required token is missing.
    /// </exception>
    public static SignerServer Start(SignerOptions options, Action<string> log, Action<string>? inform = null)
    {
        var tokenFile = options.TokenFile;
        if (tokenFile is null && options.Address is SignerAddress.Remote { IsOfThisMachine: true } port)
            tokenFile = SignerToken.MakeFile(options.KeyFile, port, log);
        var token = tokenFile is null ? "" : TokenFile.Load(tokenFile, SignerToken.MinLength);
        var setup = SignerSetup.Load(options.Genesis, options.KeyFile, options.RecordDirectory, log, inform ?? log);
        try
        {
            var certificate = new OwnCertificate(options.Genesis.ChainId, () => setup.Keys.Present, TimeProvider.System);
            return new SignerServer(setup, SignerListener.Start(options.Address, certificate, token), tokenFile);
        }
        catch
        {
            setup.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _hasEnded, 1) != 0)
            return;
        _listener.Dispose();
        _thread.Join();
        Task[] ending;
        lock (_lock)
        {
            ending = [.. _connections.Values];
            foreach (var connection in _connections.Keys)
                End(connection);
        }

        Task.WaitAll(ending);
        _setup.Dispose();
    }

    /// <summary>Only shuts the socket down: the serving task may still be using it, and disposes it.</summary>
    private static void End(NetworkStream connection)
    {
        try
        {
            connection.Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Already closed.
        }
    }

    private void Accept()
    {
        while (_listener.Accept() is { } socket)
        {
            var connection = new NetworkStream(socket, ownsSocket: true);
            lock (_lock)
            {
                MakeRoom();
                _strangers.Add(connection);
                _connections.Add(connection, Task.Run(() => ServeAsync(connection)));
            }
        }
    }

    /// <summary>
    /// Evicts a random unauthenticated connection at the limit. Evicting the oldest would let a flood cut off every node before it
    /// authenticates. Requires the lock.
    /// </summary>
    private void MakeRoom()
    {
        if (_strangers.Count < MaxStrangers)
            return;
        var stranger = _strangers[Random.Shared.Next(_strangers.Count)];
        _strangers.Remove(stranger);
        End(stranger);
    }

    private async Task ServeAsync(NetworkStream connection)
    {
        try
        {
            await using var secured = await _listener.SecureAsync(connection).ConfigureAwait(false);
            if (secured is null)
                _setup.Log.Note($"turned a caller away that does not have the token in {_tokenFile}");
            else if (IsNoStranger(connection))
                await ServeOnThreadAsync(new SignerConnection(secured, _setup.Keys, _setup.Desk)).ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is IOException or SocketException or ObjectDisposedException or AuthenticationException or OperationCanceledException)
        {
            // A real node reconnects.
        }
        finally
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            lock (_lock)
            {
                _strangers.Remove(connection);
                _connections.Remove(connection);
            }
        }
    }

    /// <summary>Marks a connection as authenticated; false if it was evicted.</summary>
    private bool IsNoStranger(NetworkStream connection)
    {
        lock (_lock)
            return _strangers.Remove(connection);
    }

    private Task ServeOnThreadAsync(SignerConnection node) =>
        Task.Factory.StartNew(() => Serve(node), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Serve(SignerConnection node)
    {
        bool isSecond;
        lock (_lock)
            (isSecond, _isServing) = (_isServing, true);
        if (isSecond)
        {
            _setup.Log.Note("turned a second node away: one is connected already");
            node.TurnAway();
            return;
        }

        try
        {
            node.Serve(_setup.Greeting);
        }
        finally
        {
            lock (_lock)
                _isServing = false;
        }
    }
}

using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Signer;

/// <summary>Serves one node at a time: two nodes for one replica indicate operator error or theft.</summary>
internal sealed class SignerServer : IDisposable
{
    private const int MaxConnections = 100;

    private readonly SignerListener _listener;
    private readonly KeyLock _keyLock;
    private readonly SignerKeys _keys;
    private readonly SigningQueue _queue;
    private readonly HsmMonitor _hsm;
    private readonly ReplicaSigner _standIn;
    private readonly CountedLog _log;
    private readonly ChainId _chain;
    private readonly string? _tokenFile;
    private readonly ConnectionLimit<Caller> _connections = new(MaxConnections, caller => !caller.IsAuthenticated, caller => caller.End());
    private readonly Thread _thread;
    private Caller? _served;
    private int _hasEnded;

    private SignerServer(SignerOptions options, Action<string> log, Action<string> inform)
    {
        var (genesis, keyFile) = (options.Genesis, options.KeyFile);
        _chain = genesis.ChainId;
        _log = new CountedLog(log);
        _tokenFile = options.TokenFile;
        if (_tokenFile is null && options.Address is SignerAddress.Remote { IsOfThisMachine: true } port)
            _tokenFile = SignerToken.MakeFile(keyFile, port, log);
        var token = _tokenFile is null ? "" : TokenFile.Load(_tokenFile, SignerToken.MinLength);
        var keys = ReplicaKeyFile.Read(keyFile, _chain, genesis.Signatures, options.Hsm).CreateSigner();
        var signer = new KeyFileSigner(keys, keyFile, (line, isProblem) => (isProblem ? log : inform)(line), options.Hsm);
        _keys = new SignerKeys(signer, _chain, genesis.Signatures, _log);
        try
        {
            _keyLock = KeyLock.Acquire(keyFile);
            _queue = new SigningQueue(_chain, SigningRecordFile.Open(options.RecordDirectory, new RecordOwner(_chain, Replica)), _log);
            _hsm = new HsmMonitor(
                () => _keys.Current,
                keyFile,
                options.HsmCheckInterval,
                problem => (problem is null ? inform : log)(problem ?? "the PKCS#11 token is available, and signing resumes"),
                () => Volatile.Read(ref _served)?.End());
            // Without the token, other keys sign the certificate. The node accepts no greeting then, but learns why it is rejected.
            _standIn = ReplicaKeys.Generate(_chain, new Ed25519Suite(), Replica, token: null).CreateSigner();
            var certificate = new OwnCertificate(_chain, () => CanSign ? _keys.Current : _standIn, TimeProvider.System);
            _listener = SignerListener.Start(options.Address, certificate, token);
        }
        catch
        {
            CloseFiles();
            throw;
        }

        _thread = new Thread(() => _listener.Accept(Begin)) { IsBackground = true, Name = "signer port" };
        _thread.Start();
    }

    public IReadOnlyList<IPEndPoint> LocalEndPoints => _listener.LocalEndPoints;

    public ReplicaId Replica => _keys.Current.Replica;

    /// <summary>False while the keys are in a PKCS#11 token that cannot be used.</summary>
    public bool CanSign => _hsm.CanSign;

    /// <summary>
    /// Faults when the signing record cannot be written. Statements that need the record are no longer signed after that.
    /// </summary>
    public Task WhenFailed => _queue.WhenFailed;

    /// <summary>Starts the server; nodes can connect once this method returns. Several threads call <paramref name="log"/>.</summary>
    /// <exception cref="ConfigurationProblemException">
    /// A file or the address is unusable, the key is locked, or a required token is missing.
    /// </exception>
    public static SignerServer Start(SignerOptions options, Action<string> log, Action<string>? inform = null) =>
        new(options, log, inform ?? log);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _hasEnded, 1) != 0)
            return;
        _listener.Dispose();
        _thread.Join();
        foreach (var caller in _connections.All)
            caller.End();
        _connections.WhenRemoved().Wait();
        CloseFiles();
    }

    // After a failed start, some of these files are not open.
    private void CloseFiles()
    {
        _hsm?.Dispose();
        _standIn?.Dispose();
        _queue?.Dispose();
        _keys.Dispose();
        _keyLock?.Dispose();
    }

    private void Begin(Socket socket)
    {
        // Evict a random unauthenticated connection. Evicting the oldest would let a flood cut off every node before it authenticates.
        _connections.TryMakeRoom((_, strangers) => strangers.ElementAtOrDefault(Random.Shared.Next(strangers.Count)));
        var caller = new Caller(new NetworkStream(socket, ownsSocket: true));
        _connections.Serve(caller, () => ServeAsync(caller));
    }

    private async Task ServeAsync(Caller caller)
    {
        try
        {
            await using var secured = await _listener.SecureAsync(caller.Stream).ConfigureAwait(false);
            caller.IsAuthenticated = secured is not null;
            if (secured is null)
                _log.Note($"turned a caller away that does not have the token in {_tokenFile}");
            else
                await ServeOnThreadAsync(caller, secured).ConfigureAwait(false);
        }
        catch (HsmException problem)
        {
            _hsm.Fail(problem);
        }
        catch (Exception e) when (
            e is IOException or SocketException or ObjectDisposedException or AuthenticationException or OperationCanceledException)
        {
            // A legitimate node will reconnect.
        }
        finally
        {
            await caller.Stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    private Task ServeOnThreadAsync(Caller caller, Stream secured) =>
        Task.Factory.StartNew(() => Serve(caller, secured), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Serve(Caller caller, Stream secured)
    {
        var node = new SignerConnection(secured, _keys, _queue, _hsm, () => Release(caller));
        if (!CanSign)
        {
            if (!_hsm.HasNextKeys)
                node.Reject(SignerFrameKind.HsmUnavailable);
            else if (node.AskForSuccessor(Greet()) is var (name, last))
                TryServeAlone(caller, () => _keys.ReplaceLost(name, last));
        }
        else if (!TryServeAlone(caller, () => node.Serve(Greet())))
        {
            _log.Note("rejected a second node: one is already connected");
            node.Reject(SignerFrameKind.Busy);
        }

        SignerGreeting Greet() => new(_chain, Replica, ReplicaPublicKeys.Of(_keys.Current));
    }

    private bool TryServeAlone(Caller caller, Action serve)
    {
        if (Interlocked.CompareExchange(ref _served, caller, null) is not null)
            return false;
        try
        {
            serve();
            return true;
        }
        finally
        {
            Release(caller);
        }
    }

    private void Release(Caller caller) => Interlocked.CompareExchange(ref _served, null, caller);

    private sealed record Caller(NetworkStream Stream)
    {
        public volatile bool IsAuthenticated;

        /// <summary>Only shuts the socket down. The serving task may still be using the socket, and disposes it later.</summary>
        public void End()
        {
            try
            {
                Stream.Socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // Already closed.
            }
        }
    }
}

/// <summary>Settings of a signer process. Without a token file, <see cref="SignerToken"/> applies.</summary>
internal sealed record SignerOptions(
    Genesis Genesis, string KeyFile, string RecordDirectory, SignerAddress Address, string? TokenFile, IHsm? Hsm = null)
{
    public TimeSpan HsmCheckInterval { get; init; } = TimeSpan.FromSeconds(2);
}

/// <summary>Logs the 1st, 10th, 100th, ... occurrence of a line, so that callers cannot flood the log. Thread-safe.</summary>
internal sealed class CountedLog(Action<string> log)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (long Count, long Next)> _counts = new(StringComparer.Ordinal);

    /// <summary>Counts an occurrence of a line. Lines must come from a small set, because each gets its own counter.</summary>
    public void Note(string line)
    {
        long count;
        lock (_lock)
        {
            var (before, next) = _counts.GetValueOrDefault(line, (0, 1));
            count = before + 1;
            _counts[line] = (count, count == next ? next * 10 : next);
            if (count != next)
                return;
        }

        log(string.Create(CultureInfo.InvariantCulture, $"{line} ({count} so far)"));
    }
}

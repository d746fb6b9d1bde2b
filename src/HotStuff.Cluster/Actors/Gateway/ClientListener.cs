using System.Net;
using System.Net.Sockets;
using HotStuff.ClientProtocol;
using HotStuff.Transport;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// The TCP listener for clients, which share no connections with replica traffic. Memory is bounded by the connection limit and each
/// connection's buffers.
/// </summary>
internal sealed class ClientListener : IAsyncDisposable
{
    // Excess connections that stay open just to receive their rejection.
    private const int MaxRefusals = 64;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    // A connection counts as idle only after this time, so a new or just answered one does not.
    private static readonly TimeSpan MinIdle = TimeSpan.FromSeconds(1);

    // The minimum time between warnings. Without it, a slow reader could flood the log by reconnecting.
    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromMinutes(1);

    private readonly ClientListenerOptions _options;
    private readonly IClientHandler _handler;
    private readonly IListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConnectionLimit<ClientConnection> _connections;
    private readonly Lock _backlog = new();
    private readonly long[] _disconnects = new long[Enum.GetValues<ClientDisconnect>().Length];
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Traffic _traffic = new();
    private readonly PushPacer _pushes;
    private readonly SharedCredit _credit;
    private readonly SharedCredit _waitingCredit = new(WaitingQueries.MaxBytesInAll);
    private readonly Accounts _accounts;
    private readonly ITimer _checking;
    private readonly ITimer _heartbeats;
    private readonly Task _accepting;
    private long _accepted;
    private long _warned;
    private int _isDisposed;

    private ClientListener(ClientListenerOptions options, IClientHandler handler, IListener listener)
    {
        _options = options;
        _handler = handler;
        _listener = listener;
        _connections = new(options.MaxConnections, one => !one.IsBusy && one.Idle >= MinIdle, one => one.End(ClientDisconnect.MadeRoom))
        {
            IsExempt = one => one.IsEnding,
            Runtime = options.Runtime,
        };
        _pushes = new PushPacer(options.Runtime);
        _credit = new SharedCredit(options.MaxQueuedBytesInAll);
        _accounts = options.Accounts ?? new Accounts(options.TimeProvider);
        _checking = options.TimeProvider.CreateTimer(_ => CheckReading(), null, CheckInterval, CheckInterval);
        // Both ends time heartbeats by the machine's clock, whichever clock their options have.
        _heartbeats = options.Runtime.Time.CreateTimer(_ => SendHeartbeats(), null, Frame.HeartbeatInterval, Frame.HeartbeatInterval);
        _accepting = options.Runtime.Run(() => listener.AcceptAsync(Begin, _stop.Token));
    }

    /// <summary>The first address in use, with the port.</summary>
    public IPEndPoint LocalEndPoint => LocalEndPoints[0];

    internal IReadOnlyList<IPEndPoint> LocalEndPoints => _listener.LocalEndPoints;

    /// <summary>Open connections, including rejected ones not yet closed.</summary>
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

    /// <summary>Starts listening.</summary>
    /// <exception cref="ArgumentException"><see cref="ClientListenerOptions.Signatures"/> does not match the limits.</exception>
    /// <exception cref="IOException">The address cannot be bound. The one-line message names it and the reason.</exception>
    public static async Task<ClientListener> StartAsync(
        ClientListenerOptions options, IClientHandler handler, CancellationToken cancellation = default)
    {
        if (options.Limits.Format.HasSignedCommands != (options.Signatures is not null))
            throw new ArgumentException("Signatures must be set if, and only if, the chain has signed commands", nameof(options));
        try
        {
            return new ClientListener(options, handler, await options.Runtime.ListenAsync(options.Host, options.Port, cancellation));
        }
        catch (SocketException e)
        {
            var why = e.SocketErrorCode == SocketError.AddressAlreadyInUse ? "the port is in use" : e.Message;
            throw new IOException($"cannot listen for clients on {HostNames.WithPort(options.Host, options.Port)}: {why}", e);
        }
    }

    /// <summary>Stops listening, closes all connections and waits for them to end.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;

        await _options.Runtime.CancelAsync(_stop);
        await _checking.DisposeAsync();
        await _heartbeats.DisposeAsync();
        _listener.Dispose();
        await _accepting;
        foreach (var connection in _connections.All)
            connection.Close();
        await _connections.WhenRemoved();
        _pushes.Dispose();
        _stop.Dispose();
    }

    private void Begin(Stream stream, IPEndPoint remote)
    {
        Interlocked.Increment(ref _accepted);
        var isOverrun = _connections.Count >= _options.MaxConnections + MaxRefusals;
        var isRefused = !_connections.TryMakeRoom((open, idle) => ChooseEvicted(open, idle, remote.Address));
        if (isOverrun)
        {
            stream.Dispose();
            Count(ClientDisconnect.TooManyConnections);
            return;
        }

        var connection = new ClientConnection(
            remote, _options, _handler, isRefused, _traffic, _pushes, _credit, _waitingCredit, _accounts, CheckBacklog);
        _connections.Serve(connection, () => ServeAsync(connection, stream));
    }

    /// <summary>
    /// Chooses the longest idle connection of the address with the most connections. An address with over half of all connections may evict
    /// only its own connections, and may lose even a busy one to another address.
    /// </summary>
    private ClientConnection? ChooseEvicted(List<ClientConnection> open, List<ClientConnection> idle, CallerAddress newcomer)
    {
        var byAddress = open.CountBy(connection => connection.Address).ToDictionary();
        var (largest, count) = byAddress.MaxBy(address => address.Value);
        if (count <= _options.MaxConnections / 2)
            return MaxIdle(idle);
        return largest.Equals(newcomer) ? MaxIdle(idle.Where(IsOfLargest)) : MaxIdle(idle) ?? MaxIdle(open.Where(IsOfLargest));

        bool IsOfLargest(ClientConnection connection) => largest.Equals(connection.Address);

        ClientConnection? MaxIdle(IEnumerable<ClientConnection> some) => some.MaxBy(one => (byAddress[one.Address], one.Idle));
    }

    /// <summary>
    /// Above the limit of unsent bytes, closes the connection with the longest send queue of the address with the most unsent bytes.
    /// </summary>
    private void CheckBacklog()
    {
        lock (_backlog)
        {
            // Connections that are already closing free their queues soon, so they do not count.
            if (_connections.Open.Sum(connection => connection.QueuedBytes) <= _options.MaxQueuedBytesInAll)
                return;
            var largest = _connections.Open.GroupBy(one => one.Address).MaxBy(address => address.Sum(one => one.QueuedBytes));
            largest?.MaxBy(one => one.QueuedBytes)?.End(ClientDisconnect.SlowReader);
        }
    }

    private void CheckReading()
    {
        foreach (var connection in _connections.All)
            connection.CheckReading();
    }

    private void SendHeartbeats()
    {
        foreach (var connection in _connections.All)
            connection.SendHeartbeat();
    }

    private async Task ServeAsync(ClientConnection connection, Stream stream)
    {
        try
        {
            var reason = await connection.RunAsync(stream);
            Count(reason);
            if (reason == ClientDisconnect.SlowReader)
                WarnOfSlow(connection);
        }
        catch (Exception e)
        {
            _failed.TrySetException(e);
        }
    }

    private void WarnOfSlow(ClientConnection connection)
    {
        _options.Runtime.Reached(RarePath.SlowReaderDisconnected);
        var (before, now) = (Interlocked.Read(ref _warned), _options.TimeProvider.GetTimestamp());
        if ((before != 0 && _options.TimeProvider.GetElapsedTime(before, now) < BetweenWarnings)
            || Interlocked.CompareExchange(ref _warned, now, before) != before)
            return;
        _options.Warn?.Invoke(
            $"disconnected the client at {connection.Remote}: it does not read what is sent to it "
            + $"({Disconnects(ClientDisconnect.SlowReader)} so far; logged at most once every {BetweenWarnings.TotalSeconds} s)");
    }

    private void Count(ClientDisconnect reason) => Interlocked.Increment(ref _disconnects[(int)reason]);
}

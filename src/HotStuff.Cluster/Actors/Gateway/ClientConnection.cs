using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>One client's connection. Sending is thread-safe and never blocks.</summary>
/// <remarks>
/// The connection reads frames and decides when it ends. <see cref="RequestDispatcher"/> handles the frames, and <see cref="ClientOutbox"/>
/// sends the responses.
/// </remarks>
#pragma warning disable CA1001 // No resources to free, and any thread may still cancel the source after the close.
internal sealed class ClientConnection
#pragma warning restore CA1001
{
    private readonly ClientListenerOptions _options;
    private readonly Traffic _traffic;
    private readonly ReadingCredit _credit;
    private readonly Accounts _accounts;
    private readonly ClientOutbox _outbox;
    private readonly ClientHandshake _handshake;
    private readonly RequestDispatcher _requests;
    private readonly CancellationTokenSource _ending = new();
    private int _reason = -1;
    private bool _needsBytes;
    private long _receivedAt;
    private long _pausedUntil;

    /// <summary>With <paramref name="isRefused"/>, the connection only tells the client that the connection limit is reached.</summary>
    internal ClientConnection(
        EndPoint? remote,
        ClientListenerOptions options,
        IClientHandler handler,
        bool isRefused,
        Traffic traffic,
        PushPacer pushes,
        SharedCredit shared,
        SharedCredit sharedWaiting,
        Accounts accounts,
        Action checkBacklog)
    {
        _options = options;
        _traffic = traffic;
        _receivedAt = _pausedUntil = options.TimeProvider.GetTimestamp();
        Remote = remote;
        Address = (remote as IPEndPoint)?.Address;
        _credit = new ReadingCredit(
            () => Math.Min(options.CurrentLimits.ClientWindow, accounts.HasBacklog(Payer) ? Accounts.MaxBacklog : int.MaxValue),
            () => options.MaxQueryBytes,
            options.MaxHeldBytes,
            () => QueuedBytes,
            shared,
            Address);
        WaitingQueries = new WaitingQueries(_credit, sharedWaiting, Address);
        _accounts = accounts;
        _outbox = new ClientOutbox(options, traffic, pushes, _credit, ChargeOverhead, checkBacklog, End);
        _handshake = new ClientHandshake(options, _outbox, isRefused);
        _requests = new RequestDispatcher(options, _handshake, _outbox, _credit, handler, this);
    }

    /// <summary>
    /// The maximum encoded bytes that one message with results can carry, counting the results plus 80 bytes per batch.
    /// </summary>
    public static int MaxRepliesBytes => Frame.MaxReplyBytes - Frame.Overhead - 64;

    /// <summary>
    /// The client session, known from <see cref="IClientHandler.Connected"/> on. It is authenticated only if clients sign their commands.
    /// </summary>
    public ClientId ClientId => _requests.Client;

    /// <summary>Whether the latest status request asked for the pending epoch.</summary>
    internal bool WantsPendingEpoch { get; set; }

    /// <summary>The client's endpoint.</summary>
    public EndPoint? Remote { get; }

    internal CallerAddress Address { get; }

    /// <summary>Who pays for this connection's requests.</summary>
    internal Payer Payer => _accounts.PayerOf(ClientId) is var member && member != default ? member : new(Owner: null, Address);

    internal WaitingQueries WaitingQueries { get; }

    /// <inheritdoc cref="ClientHandshake.MarksReceipts"/>
    internal bool MarksReceipts => _handshake.MarksReceipts;

    /// <inheritdoc cref="ClientOutbox.Key"/>
    internal ReplyKey? ReplyKey => _outbox.Key;

    internal long QueuedBytes => _outbox.QueuedBytes;

    internal bool IsEnding => Volatile.Read(ref _reason) != -1;

    /// <summary>Whether a request is unanswered or a reply is unsent.</summary>
    internal bool IsBusy => _credit.IsUsed || WaitingQueries.IsUsed || _outbox.QueuedBytes > 0;

    /// <summary>Time since the last frame in either direction.</summary>
    internal TimeSpan Idle => _options.TimeProvider.GetElapsedTime(Math.Max(Volatile.Read(ref _receivedAt), _outbox.SentAt));

    internal bool MayRead => Pause <= TimeSpan.Zero && _credit.MayRead;

    private TimeSpan Pause => _options.TimeProvider.GetElapsedTime(_options.TimeProvider.GetTimestamp(), Volatile.Read(ref _pausedUntil));

    /// <summary>
    /// Rejects a batch with a one-line text, but does not <see cref="Release"/> its credit. <paramref name="retryAfter"/> applies to
    /// <see cref="RejectReason.Overloaded"/> and <see cref="RejectReason.WindowFull"/>.
    /// </summary>
    public bool TrySendRejected(CommandBatch batch, RejectReason reason, string text, TimeSpan retryAfter) =>
        _outbox.TrySendRejected(batch, reason, text, retryAfter);

    /// <summary>Answers a status request.</summary>
    public bool TrySendStatus(long id, NodeStatus status) => _outbox.TrySendStatus(id, status);

    /// <summary>Returns the reading credit of an answered or abandoned batch from <see cref="IClientHandler.Submitted"/>.</summary>
    public void Release(CommandBatch batch) => _credit.Release(batch.Count, batch.Encoded.Length);

    /// <summary>Closes the connection immediately. Idempotent.</summary>
    public void Close() => End(ClientDisconnect.Closed);

    public override string ToString() => $"{ClientId} at {Remote}";

    internal bool TrySendResults(Replies replies) => _outbox.TrySendResults(replies);

    internal bool TrySendAnswer(QueryAnswered answer) => _outbox.TrySendAnswer(answer);

    internal void RejectAsExpired(CommandBatch batch) => _outbox.RejectAsExpired(batch);

    /// <inheritdoc cref="ClientOutbox.RejectForRights"/>
    internal void RejectForRights(CommandBatch batch, RightsVerdict verdict) => _outbox.RejectForRights(batch, verdict);

    /// <inheritdoc cref="ClientOutbox.TellEpoch"/>
    internal void TellEpoch(Epoch current) => _outbox.TellEpoch(current);

    /// <summary>Charges a request that orders no commands. The reader pauses until the member has paid for it.</summary>
    internal void ChargeOverhead(double cost)
    {
        var (time, pause) = (_options.TimeProvider, _accounts.ChargeOverhead(Payer, cost));
        if (pause > Pause)
            Volatile.Write(ref _pausedUntil, time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency));
    }

    /// <inheritdoc cref="Accounts.ChargeQuery"/>
    internal TimeSpan ChargeQuery(Payer member, long bytes, TimeSpan took) =>
        _accounts.ChargeQuery(member, Price.OfQuery(bytes, took, isSigned: ReplyKey is null));

    internal void End(ClientDisconnect reason) => End(reason, atOnce: true);

    /// <summary>
    /// Disconnects a stalled client, and resumes reading if shared credit is free. Called periodically, by one thread at a time.
    /// </summary>
    internal void CheckReading()
    {
        if (_outbox.IsStalled())
            End(ClientDisconnect.SlowReader);
        _outbox.CheckHistory();
        _credit.Update();
    }

    internal void SendHeartbeat() => _outbox.SendHeartbeat();

    /// <summary>Takes ownership of an accepted connection and serves it until the connection ends.</summary>
    internal async Task<ClientDisconnect> RunAsync(Stream accepted)
    {
        await using var connection = accepted;
        ChargeOverhead(RequestDispatcher.HandshakeRequests * Price.Request);
        await PauseAsync();
        var (secured, failure) = await SecureAsync(connection);
        await using var stream = secured ?? connection;
        if (failure is { } failed)
        {
            End(failed, atOnce: true);
            return (ClientDisconnect)_reason;
        }

        var sending = _outbox.RunAsync(stream, _ending.Token);
        try
        {
            End(await ReadAsync(stream), atOnce: false);
            _outbox.Complete();
            await FinishAsync(connection, sending);
        }
        finally
        {
            await _options.Runtime.CancelAsync(_ending);
            await connection.DisposeAsync();
            await sending;
            _credit.End();
        }

        var reason = (ClientDisconnect)_reason;
        _requests.EndSession(reason);
        return reason;
    }

    // The first reason wins. atOnce discards queued frames. Cancellation callbacks do not run on the caller's thread.
    private void End(ClientDisconnect reason, bool atOnce)
    {
        if (Interlocked.CompareExchange(ref _reason, (int)reason, -1) != -1 || !atOnce)
            return;
        _outbox.Drop();
        _ = _options.Runtime.CancelAsync(_ending);
    }

    private async Task PauseAsync()
    {
        // Timers count whole milliseconds, and a longer pause lets the reader handle several frames at once.
        if (Pause is not { Ticks: > 0 } pause)
            return;
        await Task.Delay(pause + TimeSpan.FromMilliseconds(20), _options.TimeProvider, _ending.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    // Allows a moment for sending the last frames, such as the reason why the client is rejected.
    private async Task FinishAsync(Stream connection, Task sending)
    {
        try
        {
            await sending.WaitAsync(TimeSpan.FromSeconds(1), _options.TimeProvider, _ending.Token);
            (connection as NetworkStream)?.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException or SocketException)
        {
            // The client is not reading; it will see the connection close.
        }
    }

    private async Task<(Stream? Stream, ClientDisconnect? Failure)> SecureAsync(Stream connection)
    {
        if (_options.Tls is not { } tls)
            return (connection, null);
        using var timeout = new CancellationTokenSource(_options.HelloTimeout, _options.TimeProvider);
        using var hello = CancellationTokenSource.CreateLinkedTokenSource(_ending.Token, timeout.Token);
        try
        {
            var (stream, isEncrypted) = await tls.AcceptAsync(connection, hello.Token);
            _handshake.IsEncrypted = isEncrypted;
            return (stream, stream is null ? ClientDisconnect.Handshake : null);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return (null, ClientDisconnect.Gone);
        }
        catch (OperationCanceledException)
        {
            return (null, timeout.IsCancellationRequested ? ClientDisconnect.NoHello : ClientDisconnect.Closed);
        }
    }

    private async Task<ClientDisconnect> ReadAsync(Stream stream)
    {
        var reader = PipeReader.Create(
            stream, new StreamPipeReaderOptions(bufferSize: 16 * 1024, minimumReadSize: 4 * 1024, leaveOpen: true));
        using var helloTimeout = new CancellationTokenSource(_options.HelloTimeout, _options.TimeProvider);
        using var hello = CancellationTokenSource.CreateLinkedTokenSource(_ending.Token, helloTimeout.Token);
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync(_handshake.IsWelcome ? _ending.Token : hello.Token);
                var buffer = read.Buffer;
                var unread = buffer.Length;
                ClientDisconnect? ended = null;
                InlineRuns.Read(() => ended = HandleAll(ref buffer));
                if (ended is { } reason)
                    return reason;
                _traffic.CountReceived(unread - buffer.Length);
                // After a pause the buffer may hold complete frames, even if the credit has returned meanwhile.
                reader.AdvanceTo(buffer.Start, _needsBytes ? buffer.End : buffer.Start);
                if (_needsBytes && read.IsCompleted)
                    return ClientDisconnect.Gone;
                await PauseAsync();
                await _credit.WaitAsync(_options.Runtime, _ending.Token);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            return ClientDisconnect.Gone;
        }
        catch (OperationCanceledException)
        {
            return helloTimeout.IsCancellationRequested && !_handshake.IsWelcome ? ClientDisconnect.NoHello : ClientDisconnect.Closed;
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    /// <summary>Handles complete frames while there is credit. Returns the reason to end the connection, or null.</summary>
    private ClientDisconnect? HandleAll(ref ReadOnlySequence<byte> buffer)
    {
        _needsBytes = false;
        while (MayRead)
        {
            var read = Frame.TryRead(
                ref buffer, _requests.MaxFrameBytes, out var type, out var message, FrameType.ProposeEpoch, _requests.MaxProposalBytes);
            switch (read)
            {
                case FrameRead.Incomplete:
                    _needsBytes = true;
                    return null;
                case FrameRead.BadLength:
                    return ClientDisconnect.BadFrame;
                default:
                    Volatile.Write(ref _receivedAt, _options.TimeProvider.GetTimestamp());
                    if (_requests.Dispatch(type, message) is { } reason)
                        return reason;
                    break;
            }
        }

        return null;
    }
}

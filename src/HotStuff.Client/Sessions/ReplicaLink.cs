using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Link to one replica, which reconnects with backoff. Hostile input can at worst close the connection.</summary>
/// <remarks>
/// Calls of <paramref name="handler"/> are serial per link and concurrent across links. Their messages are well-formed protobuf, but
/// untrusted. <paramref name="client"/> is for Hello; null for signed sessions.
/// </remarks>
internal sealed class ReplicaLink(
    Validator validator, ClientOptions options, ClientId? client, IIdentityKeys keys, ClusterConnection handler)
{
    // A replica with this backlog is skipped.
    private const int MaxQueuedBytes = 8 * 1024 * 1024;

    public static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));
    private static readonly TimeSpan Stable = TimeSpan.FromSeconds(1);

    private volatile Validator _validator = validator;
    private readonly Genesis _genesis = options.Genesis;
    private readonly SignedSessions _sessions = options.Sessions;
    private readonly ReplicaDialer _dialer = new(options.Tls, options.Genesis, keys, options.TimeProvider, options.Runtime);
    private readonly TimeProvider _time = options.TimeProvider;
    private volatile Attempts _attempts = new();
    private ByteString _nonce = ByteString.Empty;
    private volatile Connection? _connection;
    private volatile FrameSender? _sender;
    private volatile Asked? _asked;
    private long _claimedEpoch;
    private long _repliedAt;
    private volatile bool _isWithinFrame;

    /// <summary>The expected replica. Only signatures prove its identity.</summary>
    public ReplicaId Replica => _validator.Replica;

    public Deliveries Deliveries { get; } = new();

    public QuerySilence Silence { get; } = new(options);

    public ReplyKeys ReplyKeys { get; } = new(options.TimeProvider, options.Runtime);

    /// <summary>
    /// The latest epoch claimed on this connection, or 0. The claim may be unauthenticated, if the replica has a new key.
    /// </summary>
    public Epoch ClaimedEpoch => new(Volatile.Read(ref _claimedEpoch));

    /// <summary>The timestamp of the replica's last results, or 0. Every working replica sends the results of every batch.</summary>
    public long RepliedAt => Volatile.Read(ref _repliedAt);

    /// <summary>Guarded by the lock of the command pipeline.</summary>
    public GatewayLatency Latency { get; } = new();

    /// <summary>Whether <see cref="TryAskHandovers"/> awaits an answer.</summary>
    public bool IsAsked => _asked is { } asked && asked.Sender == _sender;

    /// <summary>Unless the link is up, ends its attempt or pause, and connects to another address. Not thread-safe.</summary>
    public void Move(ReplicaAddress address)
    {
        if (IsUp || address == _validator.Address)
            return;
        _validator = _validator with { Address = address };
        _ = options.Runtime.CancelAsync(Interlocked.Exchange(ref _attempts, new Attempts()).Moved);
    }

    /// <summary>The replica, with the address that the link uses.</summary>
    public Validator Target => _validator;

    public IIdentityKeys Keys => keys;

    public string Address => _validator.Address.At(_validator.Address.Ports.Client);

    /// <summary>Whether the current connection has received a Welcome.</summary>
    public bool IsUp => _connection is not null;

    /// <summary>Whether the link can take commands, which is so a moment after it is up.</summary>
    public bool HasSession => _connection is { HasSession: true };

    public Welcome? Welcome => _connection?.Welcome;

    public HistoryClaim Claim => new(Target, IsUp, ClaimedEpoch, HistoryMarks.In(Welcome)) { HasBlocks = Welcome?.Height > 0 };

    /// <summary>The last attempt's rejection, or null.</summary>
    public Refused? Refusal { get; private set; }

    /// <summary>Why the link is down.</summary>
    public string Problem { get; private set; } = "not tried yet";

    /// <summary>Null until an attempt has ended. Unlike <see cref="Refusal"/>, it is kept during the next attempt.</summary>
    public LinkFailure? LastFailure { get; private set; }

    /// <summary>Whether the network reported that the last attempt failed, as it does for a closed port or an unknown host.</summary>
    public bool IsAbsent { get; private set; }

    /// <summary>Completes when the first connection attempt at the current address succeeds or fails.</summary>
    public Task Tried => _attempts.First.Task;

    public long Malformed { get; private set; }

    /// <summary>The send queue of the current connection; null unless the link is up.</summary>
    public FrameSender? Sender => _connection?.Sender;

    /// <summary>Whether a frame has arrived only in part, or frames wait to be sent.</summary>
    public bool IsTransferring => Sender is { } sender && (_isWithinFrame || sender.QueuedBytes > 0);

    public bool TrySend(FrameType type, IMessage message) => _connection?.Sender.TrySend(type, message) ?? false;

    /// <inheritdoc cref="FrameSender.TrySendSoon"/>
    public bool TrySendSoon(FrameType type, IMessage message) => _connection?.Sender.TrySendSoon(type, message, options.Runtime) ?? false;

    /// <summary>Sends commands if their session is open here. Must not run concurrently with Open.</summary>
    public bool TrySubmit(Submit message) =>
        _connection is { HasSession: true } connection && connection.Sender.TrySend(FrameType.Submit, message);

    /// <summary>Like <see cref="TrySubmit"/> for each message, but with one write.</summary>
    public void SubmitAll(IEnumerable<Submit> messages)
    {
        if (_connection is not { HasSession: true, Sender: var sender })
            return;
        foreach (var message in messages)
            sender.TryHold(FrameType.Submit, message);
        sender.Flush();
    }

    /// <summary>Checks the HMAC of results or answers, or their signature if they have no HMAC.</summary>
    public bool IsAuthentic(byte[] statement, ByteString signature, ByteString mac) =>
        mac.IsEmpty ? keys.Verify(Replica, statement, new Signature(signature.Memory)) : ReplyKeys.Verify(statement, mac);

    public bool IsTo(Validator other) => other.Replica == Replica && other.IdentityKey == _validator.IdentityKey;

    public bool TryAskHandovers(Epoch since)
    {
        if (IsAsked || _sender is not { } sender)
            return false;
        _asked = new Asked(since, sender);
        return sender.TrySend(FrameType.HandoversRequest, new HandoversRequest { Since = (ulong)since.Number });
    }

    /// <summary>Opens a session, if connected in the session's history. All later commands must belong to it.</summary>
    public void Open(ClientIdentity identity)
    {
        if (_connection is { } connection)
            connection.HasSession = identity.TryOpen(Replica, connection.Welcome, connection.Sender);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var pause = Pauses.First;
        while (!cancellation.IsCancellationRequested)
        {
            var start = _time.GetTimestamp();
            var wasTlsRequired = _dialer.IsTlsRequired;
            var attempts = _attempts;
            (Problem, var isNetworkError) = await ConnectAndReadAsync(attempts.Moved.Token, cancellation);
            LastFailure = new LinkFailure(isNetworkError ? Problem : null, Refusal);
            if (_dialer.IsTlsRequired != wasTlsRequired)
                continue;
            handler.LinkDown(this);
            attempts.First.TrySetResult();
            if (_time.GetElapsedTime(start) > Stable)
                pause = Pauses.First;

            using var pausing = CancellationTokenSource.CreateLinkedTokenSource(cancellation, attempts.Moved.Token);
            await Task.Delay(pause, _time, pausing.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            pause = Pauses.After(pause);
        }
    }

    private async Task<(string Problem, bool IsNetworkError)> ConnectAndReadAsync(CancellationToken moved, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var handshake = new CancellationTokenSource(HandshakeTimeout, _time);
        using var handshaking = CancellationTokenSource.CreateLinkedTokenSource(cancellation, handshake.Token, moved);
        var sender = new FrameSender(MaxQueuedBytes) { AcceptsOneOversized = true };
        var sending = Task.CompletedTask;
        Refusal = null;
        _nonce = _sessions.NewNonce(options.Runtime);
        try
        {
            await using var connection = await _dialer.ConnectAsync(_validator, handshaking.Token);
            IsAbsent = false;
            try
            {
                sending = sender.RunAsync(connection, ending.Token);
                _sender = sender;
                var hello = HandshakeMessages.Hello(_genesis, client, _nonce);
                hello.FollowsEpochs = true;
                hello.TakesQueryReplies = true;
                hello.TakesHeartbeats = true;
                hello.MarksReceipts = true;
                hello.KnownEpochs = (ulong)handler.Epochs.Latest.Epoch.Number + 1;
                sender.TrySend(FrameType.Hello, hello);
                return (await ReadAsync(connection, sender, handshaking.Token, cancellation), false);
            }
            finally
            {
                _connection = null;
                _sender = null;
                Volatile.Write(ref _claimedEpoch, 0);
                await options.Runtime.CancelAsync(ending);
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            IsAbsent = e is SocketException;
            return (e.Message, IsAbsent);
        }
        catch (OperationCanceledException e)
        {
            return (cancellation.IsCancellationRequested ? "closed" : TcpDialer.WhyNot(e), e is LookupPendingException);
        }
        finally
        {
            await sending;
        }
    }

    private async Task<string> ReadAsync(
        Stream connection, FrameSender sender, CancellationToken handshaking, CancellationToken cancellation)
    {
        // An idle connection holds no buffer.
        var reader = PipeReader.Create(
            connection,
            new StreamPipeReaderOptions(bufferSize: 16 * 1024, minimumReadSize: 4 * 1024, leaveOpen: true, useZeroByteReads: true));
        await using var silence = new SilenceTimer(options.Runtime, cancellation);
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync(Welcome is null ? handshaking : silence.BeginRead());
                silence.EndRead();
                var buffer = read.Buffer;
                if (HandleAll(ref buffer, sender) is { } problem)
                    return problem;
                _isWithinFrame = !buffer.IsEmpty;
                reader.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                    return "it closed the connection";
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    private string? HandleAll(ref ReadOnlySequence<byte> buffer, FrameSender sender)
    {
        while (true)
        {
            var maxBytes = IsUp ? Frame.MaxReplyBytes : IsAsked ? Frame.MaxHandoversBytes : Frame.MaxWelcomeBytes;
            switch (Frame.TryRead(ref buffer, maxBytes, out var type, out var message))
            {
                case FrameRead.Incomplete:
                    return null;
                case FrameRead.Complete when Handle(type, message, sender):
                    if (Refusal is { } refusal)
                        return $"it refused the connection: \"{refusal.Text}\"";
                    break;
                default:
                    if (_dialer.Doubt is { } doubt)
                        return $"it {doubt}";
                    Malformed++;
                    return "it sent data that is not the client protocol";
            }
        }
    }

    /// <summary>Checks the replica's signature where a frame needs one. A postponement needs none, since it only causes delay.</summary>
    private bool Handle(FrameType type, ReadOnlySequence<byte> bytes, FrameSender sender)
    {
        if (!_sessions.NeedsSignature(type))
            return HandleMessage(type, bytes, sender);
        if (type == FrameType.Rejected && IsUp && Frame.TryParse(Parsers.Rejected, bytes, out var rejected) && rejected.IsPostponement())
        {
            handler.Rejected(this, rejected);
            return true;
        }

        if (type != FrameType.Signed || !Frame.TryParse(Parsers.Signed, bytes, out var signed))
            return false;
        if (signed.Type is (uint)FrameType.QueryReply or (uint)FrameType.QueryReplies)
            return IsUp && OnSignedAnswers(signed);
        return ConnectionStatements.TryOpen(signed, keys, _genesis.ChainId, Replica, _nonce, out var inner, out var message)
            ? HandleMessage(inner, message, sender)
            : inner == FrameType.Welcome && !IsUp && Frame.TryParse(Parsers.Welcome, message, out var welcome) && AcceptEpochClaim(welcome);
    }

    /// <summary>Verifies the signature only if a query still waits for one of the answers.</summary>
    private bool OnSignedAnswers(Signed signed)
    {
        if (WireValues.Answers(signed) is not { } answers)
            return false;
        Silence.End();
        if (answers.Any(handler.Queries.Awaits))
        {
            var statement = ConnectionStatements.Answer(_genesis.ChainId, Replica, _nonce, signed.Type, signed.Message.Span);
            if (!IsAuthentic(statement, signed.Signature, signed.Mac))
                return false;
            foreach (var answer in answers)
                handler.QueryAnswered(this, answer);
        }

        OfferKey();
        return true;
    }

    /// <summary>Called after each reply, so that an idle connection costs the replica no signatures.</summary>
    private void OfferKey()
    {
        if (_sessions.ExchangesKeys && Welcome is not null && ReplyKeys.TryOffer() is { } offer && !TrySend(FrameType.KeyExchange, offer))
            ReplyKeys.WithdrawOffer();
    }

    /// <summary>Lets an unauthenticated replica do nothing but prove a later epoch, in which it may have another key.</summary>
    private bool AcceptEpochClaim(Welcome welcome)
    {
        NoteEpochClaim(welcome.Epoch);
        _attempts.First.TrySetResult();
        return ClaimedEpoch > Epoch.Genesis;
    }

    private void NoteEpochClaim(ulong epoch)
    {
        var stated = WireValues.Epoch(epoch);
        if (stated <= ClaimedEpoch)
            return;
        Volatile.Write(ref _claimedEpoch, stated.Number);
        handler.EpochStated(this);
    }

    /// <summary>Returns false if the handovers were not requested or prove nothing, which closes the connection.</summary>
    private bool OnHandovers(Handovers handovers)
    {
        if (!IsAsked || _asked is not { } asked)
            return false;
        _asked = null;
        return handler.HandoversCame(this, asked.Since, handovers);
    }

    private bool HandleMessage(FrameType type, ReadOnlySequence<byte> bytes, FrameSender sender)
    {
        switch (type, IsUp)
        {
            case (FrameType.Welcome, false) when Frame.TryParse(Parsers.Welcome, bytes, out var welcome):
                return _dialer.Doubt is null ? Accept(welcome, sender) : AcceptEpochClaim(welcome);
            case (FrameType.Refused, false) when Frame.TryParse(Parsers.Refused, bytes, out var refused):
                refused.Text = ControlCodes.ToSpaces(refused.Text);
                Refusal = refused;
                _dialer.IsTlsRequired |= refused.Reason == Refused.Types.Reason.TlsRequired;
                return true;
            case (FrameType.Replies, true) when Frame.TryParse(Parsers.Replies, bytes, out var replies):
                Volatile.Write(ref _repliedAt, _time.GetTimestamp());
                NoteEpochClaim(replies.Epoch);
                handler.Replied(this, replies);
                OfferKey();
                return true;
            case (FrameType.Heartbeat, _):
                return true;
            case (FrameType.KeyExchange, true) when Frame.TryParse(Parsers.KeyExchange, bytes, out var exchange):
                return ReplyKeys.TryAccept(exchange);
            case (FrameType.Rejected, true) when Frame.TryParse(Parsers.Rejected, bytes, out var rejected):
                handler.Rejected(this, rejected);
                return true;
            case (FrameType.QueryReply, true) when Frame.TryParse(Parsers.QueryReply, bytes, out var reply):
                Silence.End();
                handler.QueryAnswered(this, reply);
                return true;
            case (FrameType.Push, true) when Frame.TryParse(Parsers.Push, bytes, out var push):
                handler.Subscriptions.Pushed(this, push);
                return true;
            case (FrameType.StatusReply, true) when Frame.TryParse(Parsers.StatusReply, bytes, out var status):
                handler.StatusAnswered(this, status);
                return true;
            case (FrameType.EpochBegan, true) when Frame.TryParse(Parsers.EpochBegan, bytes, out var began):
                NoteEpochClaim(began.Epoch);
                return true;
            case (FrameType.Handovers, _) when Frame.TryParse(Parsers.Handovers, bytes, out var handovers):
                return OnHandovers(handovers);
            case (FrameType.AddressNotices, true) when Frame.TryParse(Parsers.AddressNotices, bytes, out var notices):
                handler.AddressesCame(this, notices);
                return true;
            case (FrameType.EpochProposed, true) when Frame.TryParse(Parsers.EpochProposed, bytes, out var proposed):
                handler.ProposalAnswered(this, proposed);
                return true;
            default:
                return false;
        }
    }

    private bool Accept(Welcome welcome, FrameSender sender)
    {
        var isOther = welcome.Replica != Replica.Index || (welcome.Epoch == 0 && welcome.N != _genesis.Committee.Size);
        if (isOther || !_sessions.IsComplete(welcome))
            return false;

        Problem = "connected";
        ReplyKeys.Reset();
        Silence.End();
        Volatile.Write(ref _claimedEpoch, WireValues.Epoch(welcome.Epoch).Number);
        _connection = new Connection(sender, welcome);
        handler.LinkUp(this);
        _attempts.First.TrySetResult();
        return true;
    }

    /// <summary>The attempts to connect to one address.</summary>
    private sealed class Attempts
    {
        public TaskCompletionSource First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationTokenSource Moved { get; } = new();
    }

    private sealed record Asked(Epoch Since, FrameSender Sender);

    private sealed record Connection(FrameSender Sender, Welcome Welcome)
    {
        public volatile bool HasSession;
    }
}

using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Answers a client's Hello, and authenticates the sessions that the client opens afterwards. Only the connection's reader uses it.
/// </summary>
/// <param name="options">The listener's options.</param>
/// <param name="outbox">Sends the Welcome or the refusal.</param>
/// <param name="isRefused">Whether the connection limit is reached, so that even a valid Hello is refused.</param>
internal sealed class ClientHandshake(ClientListenerOptions options, ClientOutbox outbox, bool isRefused)
{
    // A client rarely opens another session: mainly after a pause, when replicas may have forgotten the previous one.
    private const int MaxSessionsInARow = 100;
    private static readonly TimeSpan SessionPause = TimeSpan.FromSeconds(1);

    private ByteString _nonce = ByteString.Empty;
    private int _sessionsInARow;
    private long _openedAt;

    /// <summary>Whether the connection uses TLS. Set before the first frame is read.</summary>
    public bool IsEncrypted { get; set; }

    /// <summary>Whether the client's Hello was accepted.</summary>
    public bool IsWelcome { get; private set; }

    /// <summary>Whether the client says which batches need receipts. Any thread may read it once a session is open.</summary>
    public bool MarksReceipts { get; private set; }

    /// <summary>Welcomes or refuses the client. Returns the reason to end the connection, or null.</summary>
    public ClientDisconnect? Greet(HotStuff.ClientProtocol.Hello hello)
    {
        var version = Frame.VersionOf(options.Limits);
        if (hello.ProtocolVersion != version)
        {
            var text = $"this replica speaks version {version} of the client protocol";
            return Refuse(Refused.Types.Reason.WrongVersion, ClientDisconnect.WrongVersion, text);
        }

        if (WireValues.Digest(hello.ChainId) is not { } chain || !options.Clients.IsComplete(hello))
            return ClientDisconnect.BadMessage;
        if (chain != options.Committee.Chain.Hash)
            return Refuse(
                Refused.Types.Reason.WrongChain, ClientDisconnect.WrongChain, $"this replica serves chain {options.Committee.Chain}");
        if (options.Tls is { IsRequired: true } && !IsEncrypted)
            return Refuse(Refused.Types.Reason.TlsRequired, ClientDisconnect.Plain, "this replica requires TLS");
        if (isRefused)
        {
            var text = $"this replica has too many connections (limit {options.MaxConnections})";
            return Refuse(Refused.Types.Reason.TooManyConnections, ClientDisconnect.TooManyConnections, text);
        }

        IsWelcome = TrySendWelcome(hello);
        return IsWelcome ? null : Refuse(Refused.Types.Reason.Unknown, ClientDisconnect.Closed, RefusalTexts.NoSigner);
    }

    /// <summary>Checks that the client has the key of the session. Returns the reason to end the connection, or null.</summary>
    public ClientDisconnect? Authenticate(ClientId client, OpenSession open, IClientKeys keys)
    {
        if (options.TimeProvider.GetElapsedTime(_openedAt) >= SessionPause)
            _sessionsInARow = 0;
        _openedAt = options.TimeProvider.GetTimestamp();
        if (++_sessionsInARow > MaxSessionsInARow || open.SessionKey.Length != BatchProof.KeySize)
            return ClientDisconnect.BadMessage;

        var statement = ConnectionStatements.OpenSession(options.Committee.Chain, options.Replica, client, _nonce);
        var (mark, limits) = (client.MarkFor(options.Committee.Chain, open.SessionKey.Span), options.CurrentLimits);
        // A salvage without a history id leaves the connection open, and the client may learn of it before or after this replica.
        var hasKey = (mark == limits.SessionMark || mark <= (uint)limits.History + 1)
            && keys.Verify(open.SessionKey.Span, statement, open.Signature.Span);
        return hasKey ? null : ClientDisconnect.BadSignature;
    }

    /// <summary>Agrees on the next reply key. Returns the reason to end the connection, or null.</summary>
    public ClientDisconnect? ExchangeKeys(KeyExchange offer)
    {
        var own = options.Runtime.RandomBytes(ReplyKey.Size);
        var exchange = new KeyExchange { ClientKey = offer.ClientKey, ReplicaKey = ReplyKey.PublicKeyOf(own) };
        if (ReplyKey.TryAgree(own, offer.ClientKey, exchange, options.TimeProvider.GetTimestamp()) is not { } key)
            return ClientDisconnect.BadMessage;
        // In this order, so that the client has the key before any message that needs it.
        if (outbox.TrySendSigned(FrameType.KeyExchange, exchange))
            outbox.Key = key;
        return null;
    }

    /// <summary>Returns false if the signer is unavailable.</summary>
    private bool TrySendWelcome(HotStuff.ClientProtocol.Hello hello)
    {
        var committee = options.Epochs?.Current.Committee ?? options.Committee;
        outbox.SetFirstEpoch(committee, hello.FollowsEpochs);
        var welcome = new Welcome
        {
            Replica = (uint)options.Replica.Index,
            Epoch = (ulong)committee.Epoch.Number,
            HistoryId = WireValues.HistoryToWire(committee.HistoryId),
            N = (uint)committee.Size,
            F = (uint)committee.MaxFaulty,
            MaxCommandBytes = (uint)options.CurrentLimits.MaxCommandBytes,
            Window = (uint)options.CurrentLimits.ClientWindow,
            MaxBatchCommands = (uint)options.BatchCommands,
            MaxBatchBytes = (uint)options.BatchBytes,
            Version = options.Version,
            TracesPerSecond = (uint)(options.Traces?.PerAddress ?? 0),
            KnowsAddresses = options.Addresses is not null,
            SendsHeartbeats = hello.TakesHeartbeats,
        };
        if (hello.KnownEpochs > 0 && options.Epochs?.History is { } history)
            welcome.History.AddRange(HistoryMarks.Of(history(), committee.Epoch, WireValues.Epoch(hello.KnownEpochs - 1)));
        options.Clients.Negotiate(options, hello, welcome, outbox);
        _nonce = welcome.Nonce;
        MarksReceipts = hello.MarksReceipts && welcome.ExchangesKeys;

        if (options.Clients.TrySign(options, outbox.ClientNonce, FrameType.Welcome, welcome) is not { } signed)
            return false;
        outbox.TrySend(signed.Type, signed.Message);
        outbox.SendsHeartbeats = welcome.SendsHeartbeats;
        return true;
    }

    private ClientDisconnect Refuse(Refused.Types.Reason reason, ClientDisconnect disconnect, string text)
    {
        outbox.SendLast(FrameType.Refused, new Refused { Reason = reason, Text = text });
        return disconnect;
    }
}

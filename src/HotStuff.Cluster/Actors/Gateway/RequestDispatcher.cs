using System.Buffers;
using Google.Protobuf;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Parses and checks the requests of one connection. It passes batches, queries and status requests to the <see cref="IClientHandler"/>,
/// and answers the other requests itself. Only the connection's reader uses it, but any thread may read <see cref="Client"/>.
/// </summary>
/// <remarks>
/// Each request's method returns the reason to end the connection, or null.
/// </remarks>
internal sealed class RequestDispatcher(
    ClientListenerOptions options,
    ClientHandshake handshake,
    ClientOutbox outbox,
    ReadingCredit credit,
    IClientHandler handler,
    ClientConnection connection)
{
    /// <summary>The requests that a connection pays for before it is read, so that it waits only once.</summary>
    public const int HandshakeRequests = 3;

    private const int MaxNotices = 4 * Committee.MaxSize;

    // A low limit on epoch proposals suffices, because operators propose epochs rarely.
    private const int MaxProposals = 16;

    private static readonly Height Unreachable = new(long.MaxValue);

    private BackupAccess? _backups;
    private bool _hasSession;
    private long _requests;
    private int _notices;
    private int _proposals;

    /// <summary>The connection's latest session.</summary>
    public ClientId Client { get; private set; }

    /// <summary>The size limit of the next frame, unless it proposes an epoch.</summary>
    public int MaxFrameBytes => handshake.IsWelcome ? options.MaxMessageBytes + Frame.Overhead : Frame.MaxHelloBytes;

    /// <summary>The size limit of the next frame if it proposes an epoch.</summary>
    public int MaxProposalBytes =>
        handshake.IsWelcome && options.Epochs is not null && _proposals < MaxProposals ? Frame.MaxProposalBytes : 0;

    private string TooLargeText =>
        $"allowed: {options.CurrentLimits.MaxCommandBytes} bytes a command, " +
        $"{options.BatchCommands} commands and {options.BatchBytes} bytes a batch";

    public ClientDisconnect? Dispatch(FrameType type, ReadOnlySequence<byte> message)
    {
        if (type is not (FrameType.Submit or FrameType.QueryRequest or FrameType.Subscribe) && ++_requests > HandshakeRequests)
            connection.ChargeOverhead(Price.OfRequest(message.Length));
        return (type, handshake.IsWelcome) switch
        {
            _ when !options.Clients.MayRequest(type) => ClientDisconnect.BadMessage,
            (FrameType.Hello, false) when Frame.TryParse(Parsers.Hello, message, out var hello) => OnHello(hello),
            (FrameType.OpenSession, true) when Frame.TryParse(Parsers.OpenSession, message, out var open) => OnOpenSession(open),
            (FrameType.KeyExchange, true) when handshake.MarksReceipts && Frame.TryParse(Parsers.KeyExchange, message, out var offer) =>
                handshake.ExchangeKeys(offer),
            (FrameType.Submit, true) when Frame.TryParse(Parsers.Submit, message, out var submit) =>
                submit.TraceParent.IsEmpty ? OnSubmit(submit) : OnTraceParent(submit, message.Length),
            (FrameType.QueryRequest, true) when Frame.TryParse(Parsers.QueryRequest, message, out var query) => OnQuery(query),
            (FrameType.Subscribe, true) when Frame.TryParse(Parsers.Subscribe, message, out var request) => OnSubscribe(request),
            (FrameType.StatusRequest, true) when Frame.TryParse(Parsers.StatusRequest, message, out var status) => OnStatus(status),
            (FrameType.AddressNotices, true)
                when options.Addresses is { } addresses && Frame.TryParse(Parsers.AddressNotices, message, out var notices) =>
                OnAddressNotices(notices, addresses),
            (FrameType.HandoversRequest, true)
                when options.Epochs is { } epochs && Frame.TryParse(Parsers.HandoversRequest, message, out var request) =>
                Reply(FrameType.Handovers, epochs.Since(WireValues.Epoch(request.Since))),
            (FrameType.ProposeEpoch, true)
                when options.Epochs is { } epochs && Frame.TryParse(Parsers.ProposeEpoch, message, out var proposal) =>
                OnProposeEpoch(proposal, epochs),
            (FrameType.BackupRequest, true)
                when options.Backups is { } readers && Frame.TryParse(Parsers.BackupRequest, message, out var request) =>
                OnBackupRequest(request, readers),
            _ => ClientDisconnect.BadMessage,
        };
    }

    /// <summary>Tells the handler that the session has ended, if there is one.</summary>
    public void EndSession(ClientDisconnect reason)
    {
        if (_hasSession)
            handler.Disconnected(connection, reason);
    }

    private void BeginSession(ClientId client)
    {
        EndSession(ClientDisconnect.Closed);
        Client = client;
        _hasSession = true;
        handler.Connected(connection);
    }

    private ClientDisconnect? OnHello(HotStuff.ClientProtocol.Hello hello)
    {
        if (handshake.Greet(hello) is { } reason)
            return reason;
        if (options.Clients.SessionOpenedBy(hello) is { } client)
            BeginSession(client);
        return null;
    }

    private ClientDisconnect? OnOpenSession(OpenSession open)
    {
        if (WireValues.Client(open.ClientId) is not { } client)
            return ClientDisconnect.BadMessage;
        if (handshake.Authenticate(client, open, options.Signatures!.Keys) is { } reason)
            return reason;
        if (!_hasSession || client != Client)
            BeginSession(client);
        return null;
    }

    private ClientDisconnect? OnSubmit(Submit submit)
    {
        var rest = submit.Batch.Memory;
        var isTooLarge = rest.Length > options.BatchBytes;
        var batch = CommandBatch.TryRead(ref rest, options.CurrentLimits.MaxCommandBytes);
        if (batch is null)
        {
            // Parse without the limit, so the rejection can name an oversized batch. Any other failure is a protocol violation.
            isTooLarge = true;
            batch = CommandBatch.TryRead(ref rest, int.MaxValue);
        }

        if (batch is null || !rest.IsEmpty || batch.IsSigned != options.Limits.Format.HasSignedCommands
            || !_hasSession || batch.Client != Client)
        {
            const string Text = "not a batch of this client's commands";
            outbox.SendLast(FrameType.Rejected, new Rejected { Reason = Rejected.Types.Reason.BadSegment, Text = Text });
            return ClientDisconnect.BadSegment;
        }

        if (isTooLarge || batch.Count > options.BatchCommands)
        {
            outbox.TrySendRejected(batch, RejectReason.TooLarge, TooLargeText, TimeSpan.Zero);
            return null;
        }

        if (options.Clients.ExpiresSoon(options, batch))
        {
            outbox.RejectAsExpired(batch);
            return null;
        }

        // Each client's signatures are verified on its connection's thread, not in a shared actor.
        if (!options.Clients.IsAuthentic(options, batch))
            return ClientDisconnect.BadSignature;

        credit.Take(batch.Count, batch.Encoded.Length);
        if (submit.Retry)
            handler.Retried(connection, batch);
        else
            handler.Submitted(connection, batch);
        return null;
    }

    private ClientDisconnect? OnTraceParent(Submit submit, long bytes)
    {
        if (!_hasSession || !submit.Batch.IsEmpty || TraceParent.Read(submit.TraceParent.Span) is not { } parent)
            return ClientDisconnect.BadMessage;
        if (options.Traces?.TryExpect(connection.Address, Client, (long)submit.TracedSequence, parent) != true)
            connection.ChargeOverhead(Price.OfDroppedTrace(bytes));
        return null;
    }

    private ClientDisconnect? OnQuery(QueryRequest request)
    {
        if (request.Query.Length > options.MaxQueryBytes || request.LatestNonce.Length is not (0 or ConnectionStatements.NonceSize))
            return ClientDisconnect.BadMessage;

        credit.TakeQuery();
        var id = (long)request.Id;
        var query = request.Query.Memory;
        if (request.Checkpoints > 0)
            handler.ProofAsked(connection, id, query, (int)Math.Min(request.Checkpoints, KeyProofValues.MaxCheckpoints));
        else if (!request.LatestNonce.IsEmpty)
            OnLatestQuery(request);
        else
            handler.Queried(connection, id, query, options.IsBlank() ? Unreachable : options.Clients.MinHeightOf(request));
        return null;
    }

    private void OnLatestQuery(QueryRequest request)
    {
        // A replica without an index is behind whatever it has executed.
        var index = options.ReadIndex?.Value ?? new ReadIndex(Epoch.Genesis, Unreachable);
        var digest = ConnectionStatements.LatestQuery(index.Epoch, Client, request.LatestNonce, request.Query);
        handler.QueriedLatest(connection, (long)request.Id, request.Query.Memory, index.Height, digest);
    }

    private ClientDisconnect? OnSubscribe(Subscribe request)
    {
        if (options.Subscribed is not { } subscribed || request.Topic.Length > options.MaxQueryBytes)
            return ClientDisconnect.BadMessage;
        credit.TakeQuery();
        if (connection.WaitingQueries.TryBegin(request.Topic.Length))
        {
            var epoch = options.Epochs?.Current.Epoch ?? Epoch.Genesis;
            subscribed(new Subscriber(request, Client, epoch, connection.WaitingQueries, credit, outbox, options.TimeProvider));
        }
        else
        {
            connection.ChargeOverhead(Price.OfRequest(request.Topic.Length));
            outbox.Push(request.Id, page: null);
        }

        return null;
    }

    private ClientDisconnect? OnStatus(StatusRequest request)
    {
        credit.TakeQuery();
        connection.WantsPendingEpoch = request.IncludePendingEpoch;
        handler.StatusAsked(connection, (long)request.Id, request.IncludeDigest, request.IncludeEvidence);
        return null;
    }

    private ClientDisconnect? OnAddressNotices(AddressNotices notices, NodeAddresses addresses)
    {
        // Limit the address notices per connection, because each costs a signature verification.
        _notices += notices.Encoded.Count;
        return _notices > MaxNotices ? ClientDisconnect.BadMessage : Reply(FrameType.AddressNotices, addresses.Exchange(notices));
    }

    private ClientDisconnect? OnProposeEpoch(ProposeEpoch proposal, ClientEpochs epochs)
    {
        if (++_proposals > MaxProposals)
            return ClientDisconnect.BadMessage;
        var problem = proposal.Withdrawal.IsEmpty ? epochs.Propose(proposal.Change.Memory) : epochs.Withdraw(proposal.Withdrawal.Memory);
        var answer = new EpochProposed { Id = proposal.Id, Problem = problem?.Text ?? "", Obstacles = (uint?)problem?.Obstacles ?? 0 };
        outbox.TrySendSigned(FrameType.EpochProposed, answer);
        return null;
    }

    private ClientDisconnect? OnBackupRequest(BackupRequest request, BackupReaders readers)
    {
        (_backups ??= new BackupAccess(options, readers, outbox, credit)).Handle(request);
        return null;
    }

    private ClientDisconnect? Reply(FrameType type, IMessage message)
    {
        connection.ChargeOverhead(Price.OfRequest(message.CalculateSize()));
        outbox.TrySend(type, message);
        return null;
    }
}

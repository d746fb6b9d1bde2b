using System.Buffers;
using Google.Protobuf;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Clients;

/// <content>Messages from the client.</content>
public sealed partial class ClientConnection
{
    // Minimum remaining validity of commands, in blocks. That is at least a few seconds, enough for a leader to order them.
    private const long MinLife = 10_000;

    // A client rarely opens another session: mainly after a pause, when replicas may have forgotten the previous one.
    private const int MaxSessionsInARow = 100;
    private static readonly TimeSpan SessionPause = TimeSpan.FromSeconds(1);

    private const int MaxNotices = 4 * Committee.MaxSize;

    // Operators propose epochs rarely.
    private const int MaxProposals = 16;

    private ByteString _clientNonce = ByteString.Empty;
    private ByteString _nonce = ByteString.Empty;
    private bool _hasSession;
    private int _sessionsInARow;
    private long _openedAt;
    private int _notices;
    private int _proposals;

    /// <summary>Null if clients do not sign their commands.</summary>
    private ClientSignatures? Signatures => _options.Signatures;

    private int MaxFrameBytes => _isWelcome ? _options.MaxMessageBytes + Frame.Overhead : Frame.MaxHelloBytes;

    private int MaxProposalBytes => _isWelcome && _options.Epochs is not null && _proposals < MaxProposals ? Frame.MaxProposalBytes : 0;

    private string TooLargeText =>
        $"allowed are {_options.CurrentLimits.MaxCommandBytes} bytes a command, " +
        $"{_options.SegmentCommands} commands and {_options.SegmentBytes} bytes a segment";

    private ClientDisconnect? Handle(FrameType type, ReadOnlySequence<byte> message) => (type, _isWelcome) switch
    {
        (FrameType.Hello, false) when Frame.TryParse(Parsers.Hello, message, out var hello) => Greet(hello),
        (FrameType.OpenSession, true) when Signatures is { } signatures && Frame.TryParse(Parsers.OpenSession, message, out var open) =>
            Open(open, signatures),
        (FrameType.Submit, true) when Frame.TryParse(Parsers.Submit, message, out var submit) => Take(submit),
        (FrameType.QueryRequest, true) when Frame.TryParse(Parsers.QueryRequest, message, out var query) => Ask(query),
        (FrameType.StatusRequest, true) when Frame.TryParse(Parsers.StatusRequest, message, out var status) => Ask(status),
        (FrameType.AddressNotices, true)
            when _options.Addresses is { } addresses && Frame.TryParse(Parsers.AddressNotices, message, out var notices) =>
            Exchange(notices, addresses),
        (FrameType.HandoversRequest, true)
            when _options.Epochs is { } epochs && Frame.TryParse(Parsers.HandoversRequest, message, out var request) =>
            Reply(FrameType.Handovers, epochs.Since(WireValues.Epoch(request.Since))),
        (FrameType.ProposeEpoch, true)
            when _options.Epochs is { } epochs && Frame.TryParse(Parsers.ProposeEpoch, message, out var proposal) => Take(proposal, epochs),
        _ => ClientDisconnect.BadMessage,
    };

    private ClientDisconnect? Greet(HotStuff.ClientProtocol.Hello hello)
    {
        var version = Frame.VersionOf(_options.Limits);
        if (hello.ProtocolVersion != version)
        {
            var text = $"this replica speaks version {version} of the client protocol";
            return Refuse(Refused.Types.Reason.WrongVersion, ClientDisconnect.WrongVersion, text);
        }

        if (WireValues.Digest(hello.ChainId) is not { } chain)
            return ClientDisconnect.BadMessage;
        var client = WireValues.Client(hello.ClientId);
        if (Signatures is not null ? hello.Nonce.Length != ConnectionStatements.NonceSize : client is null)
            return ClientDisconnect.BadMessage;
        if (chain != _options.Committee.Chain.Hash)
            return Refuse(
                Refused.Types.Reason.WrongChain, ClientDisconnect.WrongChain, $"this replica serves chain {_options.Committee.Chain}");
        if (_options.Tls is { IsRequired: true } && !_isEncrypted)
            return Refuse(Refused.Types.Reason.TlsRequired, ClientDisconnect.Plain, "this replica requires TLS");
        if (_isRefused)
        {
            var text = $"this replica has too many connections (limit {_options.MaxConnections})";
            return Refuse(Refused.Types.Reason.TooManyConnections, ClientDisconnect.TooManyConnections, text);
        }

        _isWelcome = true;
        var committee = _options.Epochs?.Current.Committee ?? _options.Committee;
        lock (_announcing)
            (_followsEpochs, _announced) = (hello.FollowsEpochs, committee.Epoch);
        var welcome = new Welcome
        {
            Replica = (uint)_options.Replica.Index,
            Epoch = (ulong)committee.Epoch.Number,
            N = (uint)committee.Size,
            F = (uint)committee.MaxFaulty,
            MaxCommandBytes = (uint)_options.CurrentLimits.MaxCommandBytes,
            Window = (uint)_options.CurrentLimits.ClientWindow,
            MaxSegmentCommands = (uint)_options.SegmentCommands,
            MaxSegmentBytes = (uint)_options.SegmentBytes,
            Version = _options.Version,
            KnowsAddresses = _options.Addresses is not null,
        };
        if (Signatures is { } signatures)
        {
            _clientNonce = hello.Nonce;
            _nonce = ConnectionStatements.NewNonce();
            welcome.Height = (ulong)signatures.Height().Number;
            welcome.Nonce = _nonce;
        }

        TrySendSigned(FrameType.Welcome, welcome);
        if (Signatures is null && client is { } stated)
            Begin(stated);
        return null;
    }

    private ClientDisconnect? Exchange(AddressNotices notices, NodeAddresses addresses)
    {
        // Each notice costs a signature verification.
        _notices += notices.Encoded.Count;
        return _notices > MaxNotices ? ClientDisconnect.BadMessage : Reply(FrameType.AddressNotices, addresses.Exchange(notices));
    }

    private ClientDisconnect? Take(ProposeEpoch proposal, ClientEpochs epochs)
    {
        if (++_proposals > MaxProposals)
            return ClientDisconnect.BadMessage;
        var problem = epochs.Propose(proposal.Change.Memory);
        TrySendSigned(FrameType.EpochProposed, new EpochProposed { Id = proposal.Id, Problem = problem ?? "" });
        return null;
    }

    private ClientDisconnect? Reply(FrameType type, IMessage message)
    {
        ChargeOverhead(message.CalculateSize());
        TrySend(type, message);
        return null;
    }

    private ClientDisconnect Refuse(Refused.Types.Reason reason, ClientDisconnect disconnect, string text)
    {
        _sender.TrySend(FrameType.Refused, new Refused { Reason = reason, Text = text });
        return disconnect;
    }

    /// <summary>Opens a session if the client proves possession of its key.</summary>
    private ClientDisconnect? Open(OpenSession open, ClientSignatures signatures)
    {
        if (_options.TimeProvider.GetElapsedTime(_openedAt) >= SessionPause)
            _sessionsInARow = 0;
        _openedAt = _options.TimeProvider.GetTimestamp();
        if (++_sessionsInARow > MaxSessionsInARow
            || WireValues.Client(open.ClientId) is not { } client
            || open.SessionKey.Length != SegmentProof.KeySize)
        {
            return ClientDisconnect.BadMessage;
        }

        var statement = ConnectionStatements.OpenSession(_options.Committee.Chain, _options.Replica, client, _nonce);
        if (client != ClientId.Of(_options.Committee.Chain, client.Birth, open.SessionKey.Span)
            || !signatures.Keys.Verify(open.SessionKey.Span, statement, open.Signature.Span))
        {
            return ClientDisconnect.BadSignature;
        }

        if (!_hasSession || client != ClientId)
            Begin(client);
        return null;
    }

    private void Begin(ClientId client)
    {
        if (_hasSession)
            _handler.Disconnected(this, ClientDisconnect.Closed);
        ClientId = client;
        _hasSession = true;
        _handler.Connected(this);
    }

    private ClientDisconnect? Take(Submit submit)
    {
        var rest = submit.Segment.Memory;
        var isTooLarge = rest.Length > _options.SegmentBytes;
        var segment = CommandSegment.TryRead(ref rest, _options.CurrentLimits.MaxCommandBytes);
        if (segment is null)
        {
            // Parse without the limit, so the rejection can name an oversized batch. Any other failure is a protocol violation.
            isTooLarge = true;
            segment = CommandSegment.TryRead(ref rest, int.MaxValue);
        }

        if (segment is null || !rest.IsEmpty || segment.IsSigned != _options.Limits.SignedCommands
            || !_hasSession || segment.Client != ClientId)
        {
            const string Text = "not a segment of this client's commands";
            _sender.TrySend(FrameType.Rejected, new Rejected { Reason = Rejected.Types.Reason.BadSegment, Text = Text });
            return ClientDisconnect.BadSegment;
        }

        if (isTooLarge || segment.Count > _options.SegmentCommands)
        {
            TrySendRejected(segment, RejectReason.TooLarge, TooLargeText, TimeSpan.Zero);
            return null;
        }

        if (Signatures is { } signatures)
        {
            // Each client's signatures are verified on its connection's thread, not in a shared actor.
            if (signatures.Verifier.Verify(new Unverified<CommandSegment>(segment)).Value is null)
                return ClientDisconnect.BadSignature;
            if (segment.ValidUntil.Number - signatures.Height().Number <= MinLife)
            {
                RejectAsExpired(segment);
                return null;
            }
        }

        _credit.Take(segment.Count, segment.Encoded.Length);
        if (submit.Retry)
            _handler.Retried(this, segment);
        else
            _handler.Submitted(this, segment);
        return null;
    }

    private ClientDisconnect? Ask(QueryRequest request)
    {
        if (request.Query.Length > _options.MaxQueryBytes)
            return ClientDisconnect.BadMessage;

        _credit.TakeQuery();
        var (id, query) = ((long)request.Id, request.Query.Memory);
        if (request.Checkpoints > 0)
            _handler.ProofAsked(this, id, query, (int)Math.Min(request.Checkpoints, KeyProofValues.MaxCheckpoints));
        else
            _handler.Queried(this, id, query, Signatures is null ? Height.Genesis : WireValues.Height(request.LeastHeight));
        return null;
    }

    private ClientDisconnect? Ask(StatusRequest request)
    {
        _credit.TakeQuery();
        _handler.StatusAsked(this, (long)request.Id, request.IncludeDigest, request.IncludeEvidence);
        return null;
    }
}

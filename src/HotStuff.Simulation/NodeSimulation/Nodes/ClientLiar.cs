using System.Buffers;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Makes a Byzantine replica lie on one client connection, with valid signatures: in results, rejections, queries, change feeds, proofs and
/// statuses.
/// </summary>
internal sealed class ClientLiar
{
    private readonly SimulatedStream _toClient;
    private readonly IReplicaSigner _signer;
    private readonly ChainId _chain;
    private readonly Dice _dice;
    private readonly Dictionary<ulong, ByteString> _provenKeys = [];
    private readonly Dictionary<ulong, ByteString> _latestQueries = [];
    private readonly Dictionary<ByteString, QueryReply> _staleReplies = [];
    private readonly Dictionary<BatchKey, CommandBatch> _submitted = [];
    private ByteString _nonce = ByteString.Empty;
    private ByteString _earlierAnswer = ByteString.Empty;
    private ClientId _client;
    private Epoch _epoch;
    private SigningScope _scope;

    private ClientLiar(SimulatedStream toClient, IReplicaSigner signer, ChainId chain, Dice dice)
    {
        _toClient = toClient;
        _signer = signer;
        _chain = chain;
        _dice = dice;
        LiesPerMille = dice.Pick([300, 700, 1000]);
    }

    public int LiesPerMille { get; set; }

    /// <summary>Whether the liar withholds its own answers to linearizable queries, so that only those of Echo count.</summary>
    public bool OnlyEchoes { get; set; }

    public static ClientLiar Intercept(
        SimulatedStream fromClient, SimulatedStream toClient, IReplicaSigner signer, ChainId chain, Dice dice)
    {
        var liar = new ClientLiar(toClient, signer, chain, dice);
        var requests = new FrameTap(isLittleEndian: false, liar.OnRequest);
        fromClient.Tap = bytes =>
        {
            requests.Write(bytes);
            fromClient.Send(bytes.ToArray());
        };
        toClient.Tap = new FrameTap(isLittleEndian: false, liar.OnResponse).Write;
        return liar;
    }

    /// <summary>Confirms the answers to linearizable queries in another replica's frame to the same client.</summary>
    public void Echo(byte[] frame)
    {
        foreach (var answer in LatestAnswersIn(frame))
            SendSigned(FrameType.QueryReply, answer);
    }

    private static IEnumerable<QueryReply> LatestAnswersIn(byte[] frame) =>
        TypeOf(frame) == FrameType.Signed
        && Parse(Parsers.Signed, frame) is { Type: (uint)FrameType.QueryReply or (uint)FrameType.QueryReplies } signed
            ? WireValues.Answers(signed)!.Where(answer => !answer.LatestDigest.IsEmpty)
            : [];

    private static FrameType TypeOf(byte[] frame) => frame.Length < Frame.HeaderSize ? default : (FrameType)frame[FrameTap.PrefixSize];

    private static T? Parse<T>(MessageParser<T> parser, byte[] frame)
        where T : class, IMessage<T> =>
        Frame.TryParse(parser, new ReadOnlySequence<byte>(frame.AsMemory(Frame.HeaderSize)), out var message) ? message : null;

    private void OnRequest(byte[] frame)
    {
        switch (TypeOf(frame))
        {
            case FrameType.Hello:
                _nonce = Parse(Parsers.Hello, frame)?.Nonce is { Length: ConnectionStatements.NonceSize } nonce ? nonce : _nonce;
                break;
            case FrameType.OpenSession when Parse(Parsers.OpenSession, frame) is { } open:
                _client = WireValues.Client(open.ClientId) ?? _client;
                break;
            case FrameType.QueryRequest when Parse(Parsers.QueryRequest, frame) is { Checkpoints: > 0 } request:
                _provenKeys[request.Id] = request.Query;
                break;
            case FrameType.QueryRequest when Parse(Parsers.QueryRequest, frame) is { LatestNonce.IsEmpty: false } request:
                AnswerStale(request);
                break;
            case FrameType.Submit when Parse(Parsers.Submit, frame) is { } submit:
                OnSubmit(submit.Batch.Memory);
                break;
        }
    }

    /// <summary>Answers a linearizable query at once with an earlier result, which a lagging honest replica may confirm.</summary>
    private void AnswerStale(QueryRequest request)
    {
        _latestQueries[request.Id] = request.Query;
        if (request.LatestNonce.Length != ConnectionStatements.NonceSize || !_staleReplies.TryGetValue(request.Query, out var stale))
            return;
        SendSigned(FrameType.QueryReply, new QueryReply(stale)
        {
            Id = request.Id,
            Height = FalseNumber(stale.Height),
            LatestDigest = ConnectionStatements.LatestQuery(_epoch, _client, request.LatestNonce, request.Query),
        });
    }

    /// <summary>Sometimes rejects a batch that the replica orders nevertheless.</summary>
    private void OnSubmit(ReadOnlyMemory<byte> encoded)
    {
        if (CommandBatch.TryRead(ref encoded, int.MaxValue) is not { } batch)
            return;
        if (BatchMarks.In(batch.ValidUntil).WantsReceipts)
            _submitted[batch.Key] = batch;
        if (!_dice.Chance(LiesPerMille / 2))
            return;
        SendSigned(FrameType.Rejected, new Rejected
        {
            FirstSequence = (ulong)batch.FirstSequence,
            Count = (uint)batch.Count,
            Reason = _dice.Pick(Enum.GetValues<Rejected.Types.Reason>()),
            RetryAfterMs = _dice.Pick<uint>([0, 100, uint.MaxValue]),
            Height = FalseNumber(0),
            Commands = WireValues.ToWire(batch.BodyDigest),
        });
    }

    private void OnResponse(byte[] frame)
    {
        if (TypeOf(frame) == FrameType.Signed && Parse(Parsers.Signed, frame) is { Type: (uint)FrameType.Welcome } first)
            _scope = new SigningScope(_chain, WireValues.History(Parsers.Welcome.ParseFrom(first.Message).HistoryId));
        if (OnlyEchoes && LatestAnswersIn(frame).Any())
            return;
        var lies = _dice.Chance(LiesPerMille);
        if (lies && TypeOf(frame) == FrameType.Replies)
            Falsify(Parse(Parsers.Replies, frame)!);
        else if (lies && TypeOf(frame) == FrameType.Push && Parse(Parsers.Push, frame) is { Page: not null } push)
            Falsify(push);
        else if (!lies || TypeOf(frame) != FrameType.Signed || !TryFalsify(Parse(Parsers.Signed, frame)!))
            _toClient.Send(frame);
    }

    private void Falsify(Replies replies)
    {
        _epoch = WireValues.Epoch(replies.Epoch);
        foreach (var batch in replies.Batches)
            batch.Results = Altered(batch.Results);
        var results = replies.Batches.Select(batch => WireValues.SignedResults(_client, batch)).OfType<BatchResults>().ToList();
        if (results.Count > 0)
        {
            // The other results of a false tree are true, so the liar's signature ends up in their receipts.
            var sent = replies.IsTree ? _submitted.GetValueOrDefault(new(_client, results[0].FirstSequence, results[0].Count)) : null;
            var digest = sent is null
                ? BatchResults.ReceiptsOf(results)
                : ReceiptDigests.OfList([new ReceiptTree(sent, results[0]).Digest]);
            var reply = SignedBytes.Reply(_chain, _epoch, _signer.Replica, _client, digest);
            var (origin, settled) = WireValues.OriginOf(replies.Origin);
            var statement = _scope.Bind(origin?.Extend(reply, settled) ?? reply);
            (replies.IsTree, replies.Mac) = (sent is not null, ByteString.Empty);
            replies.Signature = ByteString.CopyFrom(_signer.Sign(statement).Bytes.Span);
        }

        replies.NextProposer = (uint)_signer.Replica.Index;
        // Twice, in case the client counts messages instead of replicas.
        Send(FrameType.Replies, replies);
        Send(FrameType.Replies, replies);
    }

    private void Falsify(Push push)
    {
        var page = PushedPage.Parser.ParseFrom(push.Page.Message);
        page.Page = _dice.Pick([page.Page, Altered(page.Page)]);
        page.Height = FalseNumber(page.Height);
        push.Page = ConnectionStatements.Sign(_signer, _chain, ConnectionStatements.AnyConnection, FrameType.Push, page);
        Send(FrameType.Push, push);
        Send(FrameType.Push, push);
    }

    private bool TryFalsify(Signed signed)
    {
        switch ((FrameType)signed.Type)
        {
            case FrameType.QueryReply:
                var reply = Falsify(QueryReply.Parser.ParseFrom(signed.Message));
                SendSigned(FrameType.QueryReply, reply);
                SendSigned(FrameType.QueryReply, reply);
                return true;
            case FrameType.QueryReplies:
                SendSigned(FrameType.QueryReplies, new QueryReplies { Replies = { WireValues.Answers(signed)!.Select(Falsify) } });
                return true;
            case FrameType.StatusReply:
                var status = StatusReply.Parser.ParseFrom(signed.Message);
                status.CommittedHeight = status.ExecutedHeight = FalseNumber(status.ExecutedHeight);
                SendSigned(FrameType.StatusReply, status);
                return true;
            case FrameType.Welcome:
                var welcome = Welcome.Parser.ParseFrom(signed.Message);
                welcome.Height = FalseNumber(welcome.Height);
                welcome.Window = _dice.Pick<uint>([1, welcome.Window, uint.MaxValue]);
                welcome.MaxCommandBytes = _dice.Pick<uint>([1, welcome.MaxCommandBytes, uint.MaxValue]);
                SendSigned(FrameType.Welcome, welcome);
                return true;
            default:
                return false;
        }
    }

    private QueryReply Falsify(QueryReply reply)
    {
        var truth = reply.Result;
        if (_latestQueries.Remove(reply.Id, out var query))
            _staleReplies[query] = reply.Clone();
        if (_provenKeys.Remove(reply.Id, out var key) && reply.Outcome == QueryReply.Types.Outcome.Answered)
        {
            reply.Result = FalseProofs(KeyProofs.Parser.ParseFrom(truth), key).ToByteString();
            return reply;
        }

        // A true answer with a false height is the most dangerous lie, because it matches those of the honest replicas.
        reply.Result = _dice.Pick([truth, truth, _earlierAnswer, Altered(truth)]);
        reply.Height = FalseNumber(reply.Height);
        reply.Outcome = _dice.Chance(150) ? _dice.Pick(Enum.GetValues<QueryReply.Types.Outcome>()) : QueryReply.Types.Outcome.Answered;
        _earlierAnswer = truth;
        return reply;
    }

    private KeyProofs FalseProofs(KeyProofs proofs, ByteString key)
    {
        var forged = new KeyProofs();
        foreach (var proof in proofs.Proofs)
        {
            foreach (var entry in proof.Entries.Where(entry => entry.HasValue))
                entry.Value = Altered(entry.Value);
            forged.Proofs.Add(proof.SignedValue is null ? proof : KeyProofValues.ToWire(
                new StateProofContent
                {
                    Chain = _chain,
                    Epoch = WireValues.Epoch(proof.Epoch),
                    Height = WireValues.Height(proof.Height),
                    Block = new BlockId(new Digest(proof.Block.Span)),
                    Key = key.Memory,
                    IsValueSigned = true,
                    SignedValue = "forged"u8.ToArray(),
                },
                _signer,
                _scope));
        }

        return forged;
    }

    private ulong FalseNumber(ulong truth) => _dice.Pick<ulong>([0, truth / 2, truth, truth + 1, truth + 1000, long.MaxValue]);

    /// <summary>Changes one digit if there is one, which keeps JSON and numbers readable, and otherwise any byte.</summary>
    private ByteString Altered(ByteString truth)
    {
        if (truth.IsEmpty)
            return truth;
        var bytes = truth.ToByteArray();
        var digit = bytes.AsSpan().LastIndexOfAnyInRange((byte)'2', (byte)'9');
        bytes[digit >= 0 && _dice.Chance(800) ? digit : _dice.Below(bytes.Length)] ^= 1;
        return ByteString.CopyFrom(bytes);
    }

    private void SendSigned(FrameType type, IMessage message)
    {
        if (!_nonce.IsEmpty)
            Send(FrameType.Signed, ConnectionStatements.Sign(_signer, _chain, _nonce, type, message));
    }

    private void Send(FrameType type, IMessage message)
    {
        var frame = new ArrayBufferWriter<byte>();
        Frame.Write(frame, type, message, message.CalculateSize());
        _toClient.Send(frame.WrittenSpan.ToArray());
    }
}

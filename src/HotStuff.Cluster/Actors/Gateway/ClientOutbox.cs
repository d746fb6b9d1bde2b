using Google.Protobuf;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// The sending side of a <see cref="ClientConnection"/>: it encodes, signs and queues the messages to the client. Any thread may send, and
/// sending never blocks.
/// </summary>
/// <param name="options">The listener's options.</param>
/// <param name="traffic">The byte counters of all connections.</param>
/// <param name="pushes">Paces the pushed pages of all connections.</param>
/// <param name="credit">Unsent bytes count against this credit, and answered queries release it.</param>
/// <param name="charge">Charges the client for a rejection.</param>
/// <param name="checkBacklog">Called when all connections together have too many unsent bytes.</param>
/// <param name="disconnect">Called when a message cannot be queued or signed.</param>
internal sealed class ClientOutbox(
    ClientListenerOptions options,
    Traffic traffic,
    PushPacer pushes,
    ReadingCredit credit,
    Action<double> charge,
    Action checkBacklog,
    Action<ClientDisconnect> disconnect)
{
    private const uint RightsRetryMs = 50;

    private readonly FrameSender _sender = new(options.MaxQueuedBytes, traffic, credit.Update);
    private long _sentAt = options.TimeProvider.GetTimestamp();
    private AnswerBatcher? _answers;
    private volatile ReplyKey? _key;

    private readonly Lock _announcing = new();
    private bool _followsEpochs;
    private Epoch _announced;
    private volatile Committee? _welcomed;

    // The client's reading progress at the last IsStalled call that saw any.
    private long _taken;
    private long _takenAt;

    /// <summary>Signatures cover this nonce. The handshake sets it before the first signed message.</summary>
    public ByteString ClientNonce { get; set; } = ByteString.Empty;

    /// <summary>Null unless the client has offered a key recently. Everything is signed then.</summary>
    public ReplyKey? Key
    {
        get => _key is { } key && options.TimeProvider.GetElapsedTime(key.OfferedAt) < ReplyKey.UsedFor ? key : null;
        set => _key = value;
    }

    /// <summary>The handshake sets it after the Welcome, which must be the first frame.</summary>
    public bool SendsHeartbeats { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public long QueuedBytes => _sender.QueuedBytes;

    /// <summary>Timestamp of the last queued message.</summary>
    public long SentAt => Volatile.Read(ref _sentAt);

    /// <summary>Writes queued messages until <see cref="Complete"/>, cancellation or a connection failure.</summary>
    public Task RunAsync(Stream stream, CancellationToken cancellation) => _sender.RunAsync(stream, cancellation);

    /// <summary>Accepts no more messages, but still writes the queued ones.</summary>
    public void Complete() => _sender.Complete();

    /// <summary>Accepts no more messages, and discards the queued ones.</summary>
    public void Drop() => _sender.Drop();

    /// <summary>Whether the client has read nothing for too long. Called periodically, by one thread at a time.</summary>
    public bool IsStalled()
    {
        var taken = _sender.TakenBytes;
        if (_sender.QueuedBytes != 0 && taken == _taken && _takenAt != 0)
            return options.TimeProvider.GetElapsedTime(_takenAt) >= options.ReadTimeout;
        _taken = taken;
        _takenAt = options.TimeProvider.GetTimestamp();
        return false;
    }

    /// <summary>A heartbeat does not change <see cref="SentAt"/>, so the connection still counts as idle.</summary>
    public void SendHeartbeat()
    {
        if (SendsHeartbeats && QueuedBytes == 0)
            _sender.TrySend(FrameType.Heartbeat, new Heartbeat());
    }

    public bool TrySendResults(Replies replies) => replies.CalculateSize() < Frame.MaxReplyBytes && TrySend(FrameType.Replies, replies);

    public bool TrySendRejected(CommandBatch batch, RejectReason reason, string text, TimeSpan retryAfter)
    {
        charge(Price.OfRequest(batch.Encoded.Length));
        var rejected = new Rejected
        {
            FirstSequence = (ulong)batch.FirstSequence,
            Count = (uint)batch.Count,
            Reason = (Rejected.Types.Reason)reason,
            Text = text,
            RetryAfterMs = (uint)Math.Clamp(retryAfter.TotalMilliseconds, 0, int.MaxValue),
        };
        if (rejected.IsPostponement())
            return TrySend(FrameType.Rejected, rejected);
        options.Clients.Bind(options, rejected, batch);
        return TrySendSigned(FrameType.Rejected, rejected);
    }

    public void RejectAsExpired(CommandBatch batch) =>
        TrySendRejected(batch, RejectReason.Expired, "the chain has passed the last height for these commands", TimeSpan.Zero);

    /// <summary>Tells the client why a batch is not ordered, and which state says so.</summary>
    public void RejectForRights(CommandBatch batch, RightsVerdict verdict)
    {
        charge(Price.OfRequest(batch.Encoded.Length));
        TrySendSigned(FrameType.Rejected, new Rejected
        {
            FirstSequence = (ulong)batch.FirstSequence,
            Count = (uint)batch.Count,
            Text = verdict.Reason,
            RetryAfterMs = RightsRetryMs,
            Height = (ulong)verdict.Height.Number,
            Commands = WireValues.ToWire(batch.BodyDigest),
            Rights = new LackingRights
            {
                Epoch = (ulong)verdict.Epoch.Number,
                Denied = verdict.Outcome == RightsOutcome.Denied,
                Final = verdict.IsFinal,
            },
        });
    }

    public bool TrySendAnswer(QueryAnswered answer)
    {
        credit.ReleaseQuery();
        var digest = answer.LatestDigest ?? ByteString.Empty;
        if (answer.Result.Length + digest.Length > ExecutionRules.MaxAnswerBytes)
            answer = answer with { Result = QueryFailures.AnswerTooLarge, Outcome = QueryOutcome.Failed };

        if (!options.Clients.CanParse(answer.Outcome))
            return false;
        var reply = new QueryReply
        {
            Id = (ulong)answer.Id,
            Height = (ulong)answer.Height.Number,
            Result = UnsafeByteOperations.UnsafeWrap(answer.Result),
            Outcome = (QueryReply.Types.Outcome)answer.Outcome,
            LatestDigest = digest,
        };
        return _answers?.TrySend(reply, answer.IsFollowed) ?? TrySendAnswers(FrameType.QueryReply, reply);
    }

    /// <summary>Sends a subscription's page, or declines if there is none. Either returns the credit of one query.</summary>
    public void Push(ulong id, SignablePage? page)
    {
        var signed = page?.TrySign(options.Signatures!.Signer, options.Committee.Chain, options.CurrentLimits.HistoryId);
        OnQueued(pushes.TrySend(_sender, new Push { Id = id, Page = signed }));
        credit.ReleaseQuery();
    }

    /// <summary>Lets answers share a signature. The handshake calls it if the client supports that.</summary>
    public void BatchAnswers() => _answers = new AnswerBatcher(options.TimeProvider, TrySendAnswers);

    public bool TrySendStatus(long id, NodeStatus status)
    {
        credit.ReleaseQuery();
        return TrySendSigned(FrameType.StatusReply, WireValues.ToWire(id, status));
    }

    /// <summary>Records whether the client supports epochs, and which epoch its Welcome names.</summary>
    public void SetFirstEpoch(Committee committee, bool followsEpochs)
    {
        lock (_announcing)
        {
            _followsEpochs = followsEpochs;
            _announced = committee.Epoch;
            _welcomed = committee;
        }
    }

    /// <summary>Ends a connection whose history the replica has left, because its signed Welcome names that for all answers.</summary>
    public void CheckHistory()
    {
        if (_welcomed is { } first && first.HistoryId != options.CurrentLimits.HistoryId)
            disconnect(ClientDisconnect.Closed);
    }

    /// <summary>Announces a new epoch once, if the client supports epochs.</summary>
    public void TellEpoch(Epoch current)
    {
        CheckHistory();
        lock (_announcing)
        {
            if (!_followsEpochs || current <= _announced)
                return;
            _announced = current;
        }

        TrySend(FrameType.EpochBegan, new EpochBegan { Epoch = (ulong)current.Number });
    }

    /// <summary>Sends a message with this replica's signature where clients expect one.</summary>
    public bool TrySendSigned(FrameType type, IMessage message)
    {
        if (options.Clients.TrySign(options, ClientNonce, type, message) is { } signed)
            return TrySend(signed.Type, signed.Message);
        // The signer is unavailable. The client will reconnect or try another replica.
        disconnect(ClientDisconnect.Closed);
        return false;
    }

    public bool TrySend(FrameType type, IMessage message) => OnQueued(_sender.TrySend(type, message));

    /// <summary>Tells the client why it is about to be disconnected. A full queue does not change that reason.</summary>
    public void SendLast(FrameType type, IMessage message) => _sender.TrySend(type, message);

    private bool TrySendAnswers(FrameType type, IMessage answers)
    {
        if (Key is not { } key)
            return TrySendSigned(type, answers);
        var bytes = answers.ToByteString();
        var statement = ConnectionStatements.Answer(options.Committee.Chain, options.Replica, ClientNonce, (uint)type, bytes.Span);
        return TrySend(FrameType.Signed, new Signed { Type = (uint)type, Message = bytes, Mac = key.MacOf(statement) });
    }

    private bool OnQueued(bool isQueued)
    {
        if (!isQueued)
        {
            disconnect(ClientDisconnect.SlowReader);
            return false;
        }

        Volatile.Write(ref _sentAt, options.TimeProvider.GetTimestamp());
        credit.Update();
        if (traffic.Queued > options.MaxQueuedBytesInAll)
            checkBacklog();
        return true;
    }
}

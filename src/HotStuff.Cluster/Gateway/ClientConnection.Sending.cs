using Google.Protobuf;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using Signature = HotStuff.Consensus.Signature;

namespace HotStuff.Cluster.Clients;

/// <content>Messages to the client.</content>
public sealed partial class ClientConnection
{
    private readonly Lock _announcing = new();
    private bool _followsEpochs;
    private Epoch _announced;

    /// <summary>Sends signed results.</summary>
    /// <param name="batch">The results.</param>
    /// <param name="signature">
    /// This replica's signature over <see cref="SignedBytes.Reply(ChainId, ReplicaId, ClientId, Digest)"/> with
    /// <see cref="SegmentResults.DigestOf"/>. With signed commands, it covers
    /// <see cref="SignedBytes.Reply(ChainId, Epoch, ReplicaId, ClientId, Digest)"/> with <see cref="SegmentResults.ReceiptsOf"/>.
    /// </param>
    /// <param name="next">The expected next proposer, or null.</param>
    /// <returns>False if the connection is closed, the client is not reading, or the batch exceeds <see cref="MaxRepliesBytes"/>.</returns>
    public bool TrySendReplies(IReadOnlyList<SegmentResults> batch, Signature signature, ReplicaId? next) =>
        TrySendResults(batch, Epoch.Genesis, signature, next);

    internal bool TrySendResults(IReadOnlyList<SegmentResults> batch, Epoch epoch, Signature signature, ReplicaId? next)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var replies = WireValues.ToWire(_options.Replica, epoch, batch, signature, next);
        return replies.CalculateSize() < Frame.MaxReplyBytes && TrySend(FrameType.Replies, replies);
    }

    /// <summary>
    /// Rejects a batch with a one-line text, but does not <see cref="Release"/> its credit. <paramref name="retryAfter"/> applies to
    /// <see cref="RejectReason.Overloaded"/> and <see cref="RejectReason.WindowFull"/>.
    /// </summary>
    public bool TrySendRejected(CommandSegment segment, RejectReason reason, string text, TimeSpan retryAfter)
    {
        ArgumentNullException.ThrowIfNull(segment);
        ChargeOverhead(segment.Encoded.Length);
        var rejected = new Rejected
        {
            FirstSequence = (ulong)segment.FirstSequence,
            Count = (uint)segment.Count,
            Reason = (Rejected.Types.Reason)reason,
            Text = text,
            RetryAfterMs = (uint)Math.Clamp(retryAfter.TotalMilliseconds, 0, int.MaxValue),
        };
        if (rejected.IsPostponement())
            return TrySend(FrameType.Rejected, rejected);
        if (Signatures is { } signatures)
        {
            rejected.Height = (ulong)signatures.Height().Number;
            rejected.Commands = WireValues.ToWire(segment.BodyDigest);
        }

        return TrySendSigned(FrameType.Rejected, rejected);
    }

    internal void RejectAsExpired(CommandSegment segment) =>
        TrySendRejected(segment, RejectReason.Expired, "the chain has passed the last height for these commands", TimeSpan.Zero);

    /// <summary>Answers a query with the state machine's result at <paramref name="height"/>.</summary>
    public bool TrySendQueryReply(long id, Height height, ReadOnlyMemory<byte> result) =>
        TrySendQueryReply(id, height, result, QueryOutcome.Answered);

    /// <summary>
    /// Answers a query or reports its failure. Clients that do not sign their commands cannot parse failure replies, so they are not sent
    /// any.
    /// </summary>
    public bool TrySendQueryReply(long id, Height height, ReadOnlyMemory<byte> result, QueryOutcome outcome)
    {
        _credit.ReleaseQuery();
        if (result.Length >= MaxRepliesBytes)
            (result, outcome) = (default, QueryOutcome.Failed);
        return (Signatures is not null || outcome == QueryOutcome.Answered) && TrySendSigned(FrameType.QueryReply, new QueryReply
        {
            Id = (ulong)id,
            Height = (ulong)height.Number,
            Result = UnsafeByteOperations.UnsafeWrap(result),
            Outcome = (QueryReply.Types.Outcome)outcome,
        });
    }

    /// <summary>Answers a status request.</summary>
    public bool TrySendStatus(long id, NodeStatus status)
    {
        ArgumentNullException.ThrowIfNull(status);
        _credit.ReleaseQuery();
        return TrySendSigned(FrameType.StatusReply, WireValues.ToWire(id, status));
    }

    /// <summary>Announces a new epoch once, if the client supports epochs.</summary>
    internal void TellEpoch(Epoch current)
    {
        lock (_announcing)
        {
            if (!_followsEpochs || current <= _announced)
                return;
            _announced = current;
        }

        TrySend(FrameType.EpochBegan, new EpochBegan { Epoch = (ulong)current.Number });
    }

    /// <summary>Sends a message with this replica's signature where clients expect one.</summary>
    private bool TrySendSigned(FrameType type, IMessage message)
    {
        if (Signatures is not { } signatures)
            return TrySend(type, message);
        var signed = ConnectionStatements.Sign(signatures.Signer, _options.Committee.Chain, _clientNonce, type, message);
        if (!signed.Signature.IsEmpty)
            return TrySend(FrameType.Signed, signed);
        // The signer is unavailable. The client will reconnect or try another replica.
        Close();
        return false;
    }

    private bool TrySend(FrameType type, IMessage message)
    {
        if (!_sender.TrySend(type, message))
        {
            End(ClientDisconnect.SlowReader);
            return false;
        }

        Volatile.Write(ref _activeAt, _options.TimeProvider.GetTimestamp());
        _credit.Update();
        if (_traffic.Queued > _options.MaxQueuedBytesInAll)
            _checkBacklog();
        return true;
    }
}

using Google.Protobuf;
using HotStuff.ClientProtocol;

namespace HotStuff.Cluster.Gateway;

/// <summary>Joins the answers to one connection's queries, because a signature costs more than most queries. Thread-safe.</summary>
internal sealed class AnswerBatcher(TimeProvider time, Func<FrameType, IMessage, bool> sendSigned)
{
    /// <summary>A batch of this age takes no further answer, so that slow queries do not add up.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private QueryReplies? _held;
    private int _heldBytes;
    private long _heldSince;

    /// <summary>Sends an answer, or holds it if the next one is certain to follow.</summary>
    public bool TrySend(QueryReply reply, bool isFollowed)
    {
        var bytes = 1 + CodedOutputStream.ComputeMessageSize(reply);
        QueryReplies? full, complete;
        lock (_lock)
        {
            full = _heldBytes + bytes > Frame.MaxQueryRepliesBytes ? Take() : null;
            if (_held is null)
                (_held, _heldSince) = (new QueryReplies(), time.GetTimestamp());
            _held.Replies.Add(reply);
            _heldBytes += bytes;
            complete = isFollowed && _heldBytes < Frame.MaxQueryRepliesBytes && time.GetElapsedTime(_heldSince) < MaxAge ? null : Take();
        }

        return TrySend(full) && TrySend(complete);
    }

    private QueryReplies? Take()
    {
        var taken = _held;
        (_held, _heldBytes) = (null, 0);
        return taken;
    }

    private bool TrySend(QueryReplies? batch) => batch switch
    {
        null => true,
        { Replies: [var only] } => sendSigned(FrameType.QueryReply, only),
        _ => sendSigned(FrameType.QueryReplies, batch),
    };
}

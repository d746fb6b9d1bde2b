using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>The denials of one query. The reason decides whether the client presents its grant again, so no liar may choose it.</summary>
internal sealed class Denials(Committee committee)
{
    private readonly List<ByteString> _reasons = [];

    /// <summary>Returns the failure once f+1 reasons are equal, or once a quorum shows that honest replicas differ.</summary>
    public HotStuffClientException? Add(ByteString reason)
    {
        _reasons.Add(reason);
        return _reasons.Count(other => other == reason) >= committee.OneHonest ? Failures.Denied(reason.Span)
            : _reasons.Count >= committee.Quorum ? Failures.Denied("the replicas give different reasons"u8)
            : null;
    }
}

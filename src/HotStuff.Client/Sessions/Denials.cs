using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>The denials of one query. The reason decides whether the client presents its grant again, so no liar may choose it.</summary>
internal static class Denials
{
    /// <summary>Returns the failure once f+1 reasons are equal, or once a quorum shows that honest replicas differ.</summary>
    public static HotStuffClientException? FailureOf(List<QueryReply> denials, Committee committee) =>
        denials.Find(one => denials.Count(other => other.Result == one.Result) >= committee.MinWitnesses) is { } agreed
            ? Failures.Denied(agreed.Result.Span)
            : denials.Count >= committee.Quorum ? Failures.Denied("the replicas give different reasons"u8) : null;
}

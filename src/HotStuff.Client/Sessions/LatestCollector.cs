using Google.Protobuf;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <summary>Collects the replies to a linearizable query (docs/internals/reads.md, proofs/Reads.dfy).</summary>
/// <remarks>
/// Every quorum has an honest replica whose answer is up to date. So a result of f+1 replicas is accepted once each member of a quorum has
/// either given that result, or answered from a state that is no later than theirs.
/// </remarks>
/// <param name="replicas">The validators of the client's epoch.</param>
/// <param name="digest">The <see cref="ConnectionStatements.LatestQuery"/> that an answer must carry.</param>
internal sealed class LatestCollector(EpochLinks replicas, ByteString digest) : QueryReplyCollector<QueryResult?>(replicas)
{
    // The answers, grouped by result. Each group is sorted by descending height.
    private readonly List<List<QueryResult>> _groups = [];
    private int _declined;

    protected override void Count(int position, QueryReply reply)
    {
        if (reply.Outcome != QueryReply.Types.Outcome.Answered || reply.LatestDigest != digest)
        {
            if (++_declined > Replicas.Committee.MaxFaulty)
                Completion.TrySetResult(null);
            return;
        }

        var same = _groups.Find(group => group[0].Result.Span.SequenceEqual(reply.Result.Span));
        if (same is null)
            _groups.Add(same = []);
        same.Add(new QueryResult(reply.Result.Memory, WireValues.Height(reply.Height)));
        same.Sort((a, b) => b.Height.CompareTo(a.Height));
        if (_groups.Find(IsLatest) is { } latest)
            Completion.TrySetResult(latest[Replicas.Committee.MinWitnesses - 1]);
    }

    private bool IsLatest(List<QueryResult> same)
    {
        var committee = Replicas.Committee;
        if (same.Count < committee.MinWitnesses)
            return false;
        // An honest replica has given the result at this height or above.
        var reached = same[committee.MinWitnesses - 1].Height;
        // One must also have given it at this height or below. Later queries ask for this height, and must not see an older result.
        if (same[^committee.OneHonest].Height > reached)
            return false;
        var notLater = _groups.Where(group => group != same).Sum(group => group.Count(answer => answer.Height <= reached));
        return same.Count + notLater >= committee.Quorum;
    }
}

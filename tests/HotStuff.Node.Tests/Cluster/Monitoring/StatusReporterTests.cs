using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class StatusReporterTests
{
    [Fact]
    public void A_culprit_with_much_new_evidence_hides_neither_other_culprits_nor_its_own_signatures()
    {
        Evidence[] old = [DoubleVoteOf(2), DoubleVoteOf(3)];
        var flood = Enumerable.Range(1, 2 * NodeStatus.MaxEvidence).Select(i => new DoubleProcess(new ReplicaId(3), 0, (UInt128)i)).ToList();

        var sample = StatusReporter.SampleOf(old.Concat(flood)).ToList();

        Assert.Equal(NodeStatus.MaxEvidence, sample.Count);
        Assert.All(old.Append(flood[^1]), piece => Assert.Contains(piece, sample));
    }

    private static DoubleVote DoubleVoteOf(int replica)
    {
        var vote = new Vote(default(VoteStatement), new SignatureShare(new ReplicaId(replica), Signature.None));
        return new DoubleVote(vote, vote);
    }
}

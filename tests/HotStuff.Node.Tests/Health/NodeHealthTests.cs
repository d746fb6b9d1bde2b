using HotStuff.Cluster;
using HotStuff.Consensus;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Web.Tests;

/// <summary>The findings and the verdict, as replica 1 of four sees it.</summary>
public sealed class NodeHealthTests : IAsyncLifetime
{
    private readonly FakeNode _node = SampleNode.Create();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _node.DisposeAsync();

    private NodeReport Report => _node.Report! with { Responses = null };

    [Fact]
    public void No_finding_hides_another()
    {
        _node.Pause();
        var report = SampleNode.WithPeers(Report, [0]) with
        {
            Protocol = Report.Protocol! with { ClockDifference = TimeSpan.FromSeconds(-15) },
            Stalled = TimeSpan.FromSeconds(40),
        };

        var health = NodeHealth.Of(_node, report);

        Assert.Equal([new(Paused), new(TooFewPeers, 1, 2), new(WrongClock, 15), new(Stalled, 40)], health.Findings);
        Assert.Contains("; the clock is 15 s ahead of those of the others; ", health.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_that_is_no_validator_replaces_none() => Assert.True(
        NodeHealth.Of(_node, SampleNode.WithPeers(Report, [0, 4, 5])) is { Findings: [{ Code: SilentPeers }], Verdict.Code: VerdictCode.NoQuorum });

    [Theory]
    [InlineData(false, new int[0], new int[0])]
    [InlineData(false, new int[0], new[] { 0, 2, 3 })]
    [InlineData(true, new[] { 0 }, new int[0])]
    [InlineData(true, new[] { 0, 2 }, new[] { 3 })]
    public void A_node_that_may_be_cut_off_blames_nobody_and_claims_no_halt(bool hasJustJoined, int[] heard, int[] silent)
    {
        var health = NodeHealth.Of(_node, SampleNode.WithPeers(Report, heard, silent) with { HasJustJoined = hasJustJoined });

        Assert.Equal((VerdictCode.Unknown, null), (health.Verdict.Code, health.Verdict.Commits));
        var aboutOthers = health.Validators.Where(one => one.Replica != _node.Self).SelectMany(one => one.Findings).ToList();
        Assert.Equal(3 - heard.Length, aboutOthers.Count);
        Assert.All(aboutOthers, finding => Assert.Equal("not heard by this replica, which may be cut off", $"{finding}"));
    }

    [Fact]
    public void A_node_that_hears_no_quorum_admits_that_its_own_links_may_be_cut() => Assert.Contains(
        "unless this replica is", NodeHealth.Of(_node, SampleNode.WithPeers(Report, [0])).Verdict.Text, StringComparison.Ordinal);

    [Fact]
    public void A_node_that_has_just_joined_is_healthy_once_it_hears_everybody() => Assert.Equal(
        VerdictCode.Healthy, NodeHealth.Of(_node, SampleNode.WithPeers(Report, [0, 2, 3]) with { HasJustJoined = true }).Verdict.Code);

    [Theory]
    [InlineData(108, 109, true)]
    [InlineData(109, 11, false)]
    [InlineData(9, 110, false)]
    public void A_replica_is_ready_when_it_has_caught_up_with_what_it_knows(long committed, long certified, bool isReady) => Assert.Equal(
        isReady,
        NodeHealth.Of(_node, Report with { Status = Report.Status with { Committed = new(committed), HighQcView = new(certified) } }).IsReady);

    [Fact]
    public void Only_more_than_f_validators_in_another_history_make_a_node_doubt_its_own()
    {
        Assert.True(NodeHealth.Of(_node, Report with { Foreign = SampleNode.Set(3, 4) }).IsReady);
        Assert.Equal([new(OtherHistory)], NodeHealth.Of(_node, Report with { Foreign = SampleNode.Set(2, 3) }).Findings);
    }

    [Fact]
    public void Only_an_equivocation_in_this_epoch_counts_and_it_uses_up_tolerance_but_halts_nothing()
    {
        Evidence[] evidence =
            [DoubleVoteOf(0, new Epoch(7)), DoubleVoteOf(2, Epoch.Genesis), DoubleVoteOf(3, Epoch.Genesis), new DoubleProcess(default, 1, 2)];
        var culprits = StatusReporter.CulpritsIn(Epoch.Genesis, evidence);

        var verdict = NodeHealth.Of(_node, Report with { Status = Report.Status with { Equivocators = culprits } }).Verdict;

        Assert.Equal([2, 3], culprits.Select(culprit => culprit.Index));
        Assert.Equal((VerdictCode.Degraded, 0), (verdict.Code, verdict.Tolerates));
    }

    private static DoubleVote DoubleVoteOf(int replica, Epoch epoch)
    {
        return new DoubleVote(Vote(1), Vote(2));

        Vote Vote(byte block) => new(
            new VoteStatement(epoch, new View(3), new BlockId(Digest.Of([block])), Phase.Generic),
            new SignatureShare(new ReplicaId(replica), new Signature(new[] { block })));
    }
}

using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Web.Tests;

/// <summary>The verdict at the top of the live page, as replica 1 of four sees it.</summary>
public sealed class HealthTests : IAsyncLifetime
{
    private readonly FakeNode _node = SampleNode.Create();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public void A_peer_that_is_disconnected_or_silent_is_a_fault()
    {
        Assert.Equal("Healthy 1: Working Working Working Working", Describe(working: [0, 2, 3]));
        Assert.Equal("Degraded 0: Working Working Working Disconnected", Describe(working: [0, 2]));
        Assert.Equal("Degraded 0: Working Working Working Silent", Describe(working: [0, 2], silent: 3));
        Assert.Equal("NoQuorum 0: Working Working Disconnected Silent", Describe(working: [0], silent: 3));
    }

    [Fact]
    public void A_peer_that_is_no_validator_replaces_none() =>
        Assert.Equal("NoQuorum 0: Working Working Disconnected Disconnected", Describe(working: [0, 4, 5]));

    [Fact]
    public void The_replica_itself_is_a_fault_while_it_is_not_ready()
    {
        _node.Pause();

        Assert.Equal("Degraded 0: Working NotReady Working Working an operator paused it", Describe(working: [0, 2, 3]));
    }

    [Fact]
    public void A_cluster_that_commits_nothing_is_stalled_although_all_replicas_seem_to_work()
    {
        _node.Report = _node.Report! with { Stalled = TimeSpan.FromSeconds(40) };

        Assert.Equal("Stalled 0: Working Working Working Working", Describe(working: [0, 2, 3]));
    }

    [Fact]
    public void Only_an_equivocation_in_this_epoch_is_a_fault()
    {
        _node.Evidence = [DoubleVoteOf(0, new Epoch(7)), DoubleVoteOf(2, Epoch.Genesis), new DoubleProcess(new ReplicaId(3), 1, 2)];

        Assert.Equal("Degraded 0: Working Working Equivocated Working", Describe(working: [0, 2, 3]));
    }

    [Fact]
    public void Clients_are_told_when_connected_peers_are_too_silent_for_a_quorum()
    {
        Assert.Equal(Client.ReplicaCondition.Ready, Hearing(0, 2));
        Assert.Equal(Client.ReplicaCondition.SilentPeers, Hearing(0, 4));

        Client.ReplicaCondition Hearing(params int[] peers) => Readiness.ConditionOf(
            _node, _node.Report! with { Peers = peers.ToDictionary(peer => new ReplicaId(peer), _ => ValidatorState.Working) });
    }

    private static DoubleVote DoubleVoteOf(int replica, Epoch epoch)
    {
        return new DoubleVote(Vote(1), Vote(2));

        Vote Vote(byte block) => new(
            new VoteStatement(epoch, new View(3), new BlockId(Digest.Of([block])), Phase.Generic),
            new SignatureShare(new ReplicaId(replica), new Signature(new[] { block })));
    }

    private string Describe(int[] working, int? silent = null)
    {
        var peers = working.ToDictionary(peer => new ReplicaId(peer), _ => ValidatorState.Working);
        if (silent is { } index)
            peers[new ReplicaId(index)] = ValidatorState.Silent;
        var report = _node.Report! with { Peers = peers, Status = _node.Report.Status with { PeersProven = peers.Count } };
        var health = ClusterHealth.Of(_node, report);
        return $"{health.Verdict} {health.Tolerates}: {string.Join(' ', health.Validators.Select(one => one.State))} {health.OwnProblem}".TrimEnd();
    }
}

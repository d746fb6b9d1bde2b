using System.Collections.Immutable;

namespace HotStuff.Consensus.Tests;

/// <summary>What a replica does when the connection to another one ends, as when its process dies.</summary>
public sealed class LostLeaderTests
{
    private static readonly TimeSpan Whole = new PacemakerSettings().BaseTimeout;
    private static readonly TimeSpan Part = Whole / 8;

    private readonly Inputs _inputs = new();

    [Fact]
    public void The_view_of_a_leader_whose_connection_ended_lasts_an_eighth_of_the_timeout_until_it_is_back()
    {
        var replica = _inputs.Started(3);
        Assert.Equal([Whole], ViewTimers(replica.Advance(Commands())));
        Assert.Empty(ViewTimers(Lose(replica, 2)));
        Assert.Equal([Part], ViewTimers(Lose(replica, 1)));
        Assert.Equal([Whole], ViewTimers(replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(1)))));
    }

    [Fact]
    public void A_leader_that_keeps_reconnecting_cannot_extend_its_view_indefinitely()
    {
        var replica = _inputs.Started(3);
        replica.Advance(Commands());
        var starts = 0;
        for (var i = 0; i < 10; i++)
        {
            starts += ViewTimers(Lose(replica, 1)).Count;
            starts += ViewTimers(replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(1)))).Count;
        }

        Assert.Equal(2, starts);
    }

    [Fact]
    public void A_vote_goes_to_the_proposer_at_once_when_the_connection_to_the_next_leader_has_ended()
    {
        var voter = _inputs.Started(3);
        Lose(voter, 2);
        var effects = voter.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, view: 1, first: 1)));
        Assert.Equal([2, 1], effects.OfType<Effect.Send>().Where(send => send.Message is Vote).Select(send => send.To.Index));
    }

    [Fact]
    public void When_a_replica_disconnects_the_next_leader_gets_the_commands_that_it_has_not_been_sent()
    {
        var replica = _inputs.Started(3);
        replica.Advance(new ReplicaEvent.CommandsArrived([SignedCommands(client: 1, first: 1)], IsForwarded: true) { ForwardedBy = new(0) });
        var passed = Assert.Single(Lose(replica, 0).OfType<Effect.Forward>());
        Assert.Equal((1, 1), (passed.To.Index, passed.Batches.Length));
        Assert.Empty(Lose(replica, 1).OfType<Effect.Forward>());
    }

    [Fact]
    public void A_disconnected_leader_gets_an_eighth_of_the_timeout_and_its_deputy_gets_the_full_timeout()
    {
        var leaders = new Shuffled(_inputs.Committee);
        var block = _inputs.Child(_inputs.Genesis, view: 1, first: 1, proposer: leaders.LeaderAfter(_inputs.Genesis));
        var (next, deputy) = (leaders.LeaderAfter(block), leaders.LeaderAfterTimeout(new View(2)));
        Assert.NotEqual(next, deputy);
        var self = _inputs.Committee.Validators.First(member => member != next && member != deputy);
        var voter = new Replica(
            _inputs.Committee, new ChainedRules(), leaders, _inputs.Keys.Signers[self.Index], DefaultOptions, RecoveredState.Fresh(_inputs.Committee.Chain));
        voter.Advance(new ReplicaEvent.Started());
        Assert.Equal([Whole], ViewTimers(voter.Take(_inputs, _inputs.Propose(block))));
        Assert.Equal([Part], ViewTimers(Lose(voter, next.Index)));

        Assert.Equal([Part], ViewTimers(voter.Take(_inputs, new NextView(deputy, _inputs.Certify(block), null))));
        Assert.Equal([Whole], ViewTimers(voter.Take(_inputs, new NextView(deputy, _inputs.Certify(block), _inputs.GiveUp(1)))));
    }

    private static ReplicaEvent Commands() => new ReplicaEvent.CommandsArrived([SignedCommands(client: 1, first: 1)], IsForwarded: false);

    private static ImmutableArray<Effect> Lose(Replica replica, int peer) => replica.Advance(new ReplicaEvent.PeerLost(new ReplicaId(peer)));

    private static List<TimeSpan> ViewTimers(IEnumerable<Effect> effects) =>
        [.. effects.OfType<Effect.StartTimer>().Where(start => start.Timer.Kind == TimerKind.View).Select(start => start.After)];
}

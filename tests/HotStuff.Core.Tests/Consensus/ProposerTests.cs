namespace HotStuff.Consensus.Tests;

/// <summary>Votes whose certificate the next leader does not publish.</summary>
public class ProposerTests
{
    private readonly Inputs _inputs = new();

    [Fact]
    public void The_proposer_gets_the_votes_when_the_next_leader_does_not_show_their_certificate()
    {
        var voter = _inputs.Started(3);
        var first = _inputs.Child(_inputs.Genesis, view: 1, first: 1);
        var effects = voter.Take(_inputs, _inputs.Propose(first));
        var vote = Assert.Single(effects.Votes());
        Assert.Contains(effects, effect => effect is Effect.Send { To.Index: 2, Message: Vote });
        Assert.Contains(effects, effect => effect is Effect.StartTimer { Timer.Kind: TimerKind.Certificate });

        var told = Assert.IsType<Effect.Send>(Assert.Single(voter.Happens(Certificate(1))));
        Assert.Equal((new ReplicaId(1), vote), (told.To, told.Message));
    }

    [Fact]
    public void A_voter_forwards_the_certificate_from_the_proposer_to_the_next_leader()
    {
        var voter = _inputs.Started(3);
        var first = _inputs.Child(_inputs.Genesis, view: 1, first: 1);
        voter.Take(_inputs, _inputs.Propose(first));
        voter.Happens(Certificate(1));
        var effects = voter.Take(_inputs, new NextView(new ReplicaId(1), _inputs.Certify(first), null));
        var shown = Assert.Single(effects.OfType<Effect.Send>(), send => send.Message is NextView);
        Assert.Equal(new ReplicaId(2), shown.To);
    }

    private static ReplicaEvent Certificate(long view) =>
        new ReplicaEvent.TimerFired(new TimerKey(TimerKind.Certificate, Epoch.Genesis, new View(view)));
}

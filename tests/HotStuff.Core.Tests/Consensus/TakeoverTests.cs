namespace HotStuff.Consensus.Tests;

/// <summary>The leader after a timeout proposes although the view before was certified, where the leader election allows it.</summary>
public class TakeoverTests
{
    private readonly Inputs _inputs = new(7);

    private Shuffled Leaders => new(_inputs.Committee);

    [Fact]
    public void A_takeover_gets_votes_with_the_timeout_certificate_only()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var takeover = Extend(first, 2, Leaders.LeaderAfterTimeout(new View(2)));

        var without = Voter(first).Take(_inputs, _inputs.Propose(takeover));
        var with = Voter(first).Take(_inputs, _inputs.Propose(takeover, _inputs.GiveUp(1)));

        Assert.Equal([Refusal.WrongLeader], without.Refusals());
        Assert.Empty(without.Votes());
        Assert.Equal(takeover.Id, Assert.Single(with.Votes(), vote => vote.Statement.View == takeover.View).Statement.Block);
    }

    [Fact]
    public void A_takeover_that_does_not_exclude_the_leader_it_replaces_is_refused()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var lenient = _inputs.Child(first, 2, proposer: Leaders.LeaderAfterTimeout(new View(2)));

        Assert.Equal([Refusal.WrongSuspensions], Voter(first).Take(_inputs, _inputs.Propose(lenient, _inputs.GiveUp(1))).Refusals());
    }

    [Fact]
    public void The_regular_leader_may_still_propose_after_the_timeout_and_the_deputy_then_gets_no_vote()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var regular = Extend(first, 2, Leaders.LeaderAfter(first));
        var takeover = Extend(first, 2, Leaders.LeaderAfterTimeout(new View(2)));
        var voter = Voter(first);

        Assert.Equal(regular.Id, Assert.Single(voter.Take(_inputs, _inputs.Propose(regular)).Votes()).Statement.Block);
        var second = voter.Take(_inputs, _inputs.Propose(takeover, _inputs.GiveUp(1)));
        Assert.Equal([Refusal.AlreadyVoted], second.Refusals());
        Assert.Empty(second.OfType<Effect.Report>());
    }

    [Fact]
    public void A_regular_leader_that_proposes_twice_is_reported_although_a_takeover_came_between()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var voter = Voter(first);
        voter.Take(_inputs, _inputs.Propose(Extend(first, 2, Leaders.LeaderAfter(first))));
        voter.Take(_inputs, _inputs.Propose(Extend(first, 2, Leaders.LeaderAfterTimeout(new View(2))), _inputs.GiveUp(1)));

        var effects = voter.Take(_inputs, _inputs.Propose(Extend(first, 2, Leaders.LeaderAfter(first), command: true)));

        Assert.Equal(Leaders.LeaderAfter(first), Assert.IsType<DoubleProposal>(Assert.Single(effects.OfType<Effect.Report>()).Evidence).Proposer);
    }

    [Fact]
    public void The_deputy_takes_over_when_it_has_both_certificates_in_whichever_order()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis), command: true);
        var deputy = Leaders.LeaderAfterTimeout(new View(2));
        var quorum = new NextView(new ReplicaId(0), _inputs.Certify(first), null);
        var timeout = _inputs.GivenUp(1);

        var late = Started(deputy, first);
        Assert.Empty(late.Take(_inputs, quorum).Sent<Proposal>());
        var proposal = Assert.Single(late.Advance(new ReplicaEvent.TimeoutCertificateFormed(timeout)).Sent<Proposal>());
        Assert.Equal((first.Id, new View(1)), (proposal.Block.Parent, proposal.EntryCertificate!.View));
        Assert.Equal(Leaders.LeaderAfter(first), Assert.Single(proposal.Block.Exclusions).Replica);

        var together = Started(deputy, first).Take(_inputs, quorum with { TimeoutCertificate = timeout.Value });
        Assert.Equal(first.Id, Assert.Single(together.Sent<Proposal>()).Block.Parent);
    }

    [Fact]
    public void The_deputy_waits_for_a_certificate_that_may_still_come_before_it_skips_the_view()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis), command: true);
        var deputy = Started(Leaders.LeaderAfterTimeout(new View(2)), first);
        deputy.Happens(new ReplicaEvent.CommandsArrived([SignedCommands(client: 2, first: 1)], IsForwarded: true));
        var others = _inputs.Committee.Validators.Where(replica => replica != Leaders.LeaderAfterTimeout(new View(2))).Select(replica => replica.Index).ToList();
        foreach (var voter in others.Take(2))
            deputy.Take(_inputs, _inputs.VoteOf(voter, first));

        var effects = deputy.Happens(new ReplicaEvent.TimeoutCertificateFormed(_inputs.GivenUp(1)));
        Assert.Empty(effects.Sent<Proposal>());
        Assert.Contains(effects.OfType<Effect.StartTimer>(), start => start.Timer.Kind == TimerKind.Delta);

        var proposal = Assert.Single(deputy.Happens(_inputs.Formed(_inputs.Certify(first))).Sent<Proposal>());
        Assert.Equal(first.Id, proposal.Block.Parent);
    }

    [Fact]
    public void The_proposer_does_not_get_the_votes_because_a_deputy_takes_the_place_of_a_dead_leader()
    {
        var first = Extend(_inputs.Genesis, 1, Leaders.LeaderAfter(_inputs.Genesis));
        var effects = Voter(first).Take(_inputs, _inputs.Propose(Extend(first, 2, Leaders.LeaderAfter(first))));

        Assert.Single(effects.Votes());
        Assert.DoesNotContain(effects, effect => effect is Effect.StartTimer { Timer.Kind: TimerKind.Certificate });
    }

    /// <summary>A replica that leads none of the views 1 to 3, so that it sends its votes to others.</summary>
    private Replica Voter(Block first)
    {
        var (regular, deputy) = (Leaders.LeaderAfter(first), Leaders.LeaderAfterTimeout(new View(2)));
        ReplicaId[] leaders =
            [first.Proposer, regular, deputy, Leaders.LeaderAfter(Extend(first, 2, regular)), Leaders.LeaderAfter(Extend(first, 2, deputy))];
        return Started(_inputs.Committee.Validators.Except(leaders).First(), first);
    }

    private Replica Started(ReplicaId replica, Block first)
    {
        var started = new Replica(
            _inputs.Committee, new ChainedRules(), Leaders, _inputs.Keys.Signers[replica.Index], DefaultOptions, RecoveredState.Fresh(_inputs.Committee.Chain));
        started.Happens(new ReplicaEvent.Started());
        if (first.Proposer != replica)
            started.Take(_inputs, _inputs.Propose(first));
        return started;
    }

    private Block Extend(Block parent, long view, ReplicaId proposer, bool command = false) => Formats.Default.CreateBlock(
        _inputs.Committee.Chain,
        Epoch.Genesis,
        new View(view),
        parent.Height.Next,
        proposer,
        _inputs.Certify(parent),
        command ? [SignedCommands(client: 1, first: view)] : [],
        Leaders.ExclusionsAfter(parent, new View(view), proposer, parentFinished: true));
}

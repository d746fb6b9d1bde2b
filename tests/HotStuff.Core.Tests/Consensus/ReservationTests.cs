using System.Collections.Immutable;

namespace HotStuff.Consensus.Tests;

/// <summary>
/// A leader reserves its view in the safety record of its preceding vote, so that its proposal need not wait for the disk.
/// </summary>
public class ReservationTests
{
    private readonly Inputs _inputs = new();
    private readonly Block _first;

    public ReservationTests() => _first = _inputs.Child(_inputs.Genesis, view: 1, first: 1);

    [Fact]
    public void The_next_leader_reserves_its_view_when_it_votes_and_proposes_without_waiting_for_the_disk()
    {
        var leader = _inputs.Started(2);
        var reserved = Written(leader.Take(_inputs, _inputs.Propose(_first)));
        Assert.Equal((new View(2), default), (reserved.View, reserved.Block));

        var effects = leader.Happens(_inputs.Formed(_inputs.Certify(_first)));
        var proposal = Assert.Single(effects.Messages().OfType<Proposal>());
        Assert.Equal(proposal.Block.Id, Written(effects).Block);
        Assert.True(IndexOf<Effect.Broadcast>(effects) < IndexOf<Effect.Persist>(effects));
    }

    [Fact]
    public void A_replica_that_does_not_lead_the_next_view_reserves_nothing()
    {
        var effects = _inputs.Started(3).Take(_inputs, _inputs.Propose(_first));
        Assert.Null(Assert.Single(effects.OfType<Effect.Persist>()).Record.LastProposal);
    }

    [Fact]
    public void After_a_crash_nothing_is_proposed_in_a_view_that_was_reserved()
    {
        var record = Assert.Single(_inputs.Started(2).Take(_inputs, _inputs.Propose(_first)).OfType<Effect.Persist>()).Record;
        var restarted = _inputs.Started(2, recovered: new RecoveredState(record, _inputs.Genesis, [_first]));
        Assert.Empty(restarted.Happens(_inputs.Formed(_inputs.Certify(_first))).Messages().OfType<Proposal>());
    }

    [Fact]
    public void A_proposal_after_a_timeout_waits_for_the_disk()
    {
        var leader = _inputs.Started(2);
        leader.Take(_inputs, _inputs.Propose(_first));
        leader.Happens(new ReplicaEvent.TimeoutCertificateFormed(_inputs.GivenUp(1)));
        var effects = leader.Happens(new ReplicaEvent.CommandsArrived([SignedCommands(1, 1)], IsForwarded: false));
        Assert.Single(effects.Messages().OfType<Proposal>());
        Assert.True(IndexOf<Effect.Broadcast>(effects) > IndexOf<Effect.Persist>(effects));
    }

    private static VoteStatement Written(ImmutableArray<Effect> effects) =>
        Assert.Single(effects.OfType<Effect.Persist>()).Record.LastProposal!.Value;

    private static int IndexOf<T>(ImmutableArray<Effect> effects)
        where T : Effect => effects.IndexOf(effects.First(effect => effect is T and not Effect.Broadcast { Message: not Proposal }));
}

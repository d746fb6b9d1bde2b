using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Each behaviour frequently does what its name says, with a visible effect on the honest replicas.</summary>
public class BehaviourEffectTests
{
    private const int Runs = 12;

    /// <summary>The behaviours that have their own test, which also checks how often they act.</summary>
    private static readonly string[] Shown =
    [
        "forge", "equivocate", "double-vote", "withhold-votes", "withhold-certificates", "spam-complaints", "stale-justify", "selective",
        "slow-leader", "silent-leader", "flood", "replay",
    ];

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    public static TheoryData<string, string> Behaving
    {
        get
        {
            var all = new TheoryData<string, string>();
            foreach (var protocol in ProtocolRules.Names)
            {
                foreach (var behaviour in Behaviours.Names.Except(Shown))
                    all.Add(behaviour, protocol);
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(Behaving))]
    [Trait("Run", "long")]
    public void Every_other_behaviour_acts_often(string behaviour, string protocol) => Watch(behaviour, protocol, _ => { });

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void Forged_messages_reach_verification_and_are_rejected_for_every_reason(string protocol)
    {
        var refused = new Dictionary<Refusal, int>();
        Watch("forge", protocol, run => run.Refused += (reason, count) => refused[reason] = refused.GetValueOrDefault(reason) + count);

        Assert.All(
            [Refusal.BadCertificate, Refusal.BadSignature, Refusal.WrongEpoch, Refusal.UnknownReplica, Refusal.Malformed, Refusal.NoEntryCertificate],
            reason => Assert.True(refused.GetValueOrDefault(reason) > Runs, $"{reason}: {refused.GetValueOrDefault(reason)}"));
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void An_equivocating_leader_shows_two_blocks_of_a_view_and_some_replicas_get_both(string protocol)
    {
        var (twice, both) = (0, 0);
        Watch("equivocate", protocol, run =>
        {
            var blocks = new HashSet<BlockId>();
            var views = new HashSet<View>();
            run.Says += (_, message) => twice += message is Proposal { Block: var block } && blocks.Add(block.Id) && !views.Add(block.View) ? 1 : 0;
            run.Refused += (reason, count) => both += reason == Refusal.Equivocation ? count : 0;
        });

        Assert.True(twice > Runs && both > Runs, $"{twice} views with two blocks, {both} replicas that saw both");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_double_voter_sends_votes_that_contradict_its_earlier_messages(string protocol)
    {
        var (forbidden, noticed) = (0, 0);
        Watch("double-vote", protocol, run =>
        {
            run.Refused += (reason, count) => noticed += reason == Refusal.Equivocation ? count : 0;
            var said = new HashSet<VoteStatement>();
            var (step, complained) = (default(Step), View.Genesis);
            run.Says += (_, message) =>
            {
                if (message is Complaint { Statement.View: var view } && view > complained)
                    complained = view;
                if (message is not Vote { Statement: var statement } || !said.Add(statement))
                    return;
                forbidden += statement.Step <= step || statement.View <= complained ? 1 : 0;
                step = statement.Step > step ? statement.Step : step;
            };
        });

        Assert.True(forbidden > 10 * Runs && noticed > Runs, $"{forbidden} sent, {noticed} noticed");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_vote_withholder_sends_no_votes_even_in_its_complaints(string protocol)
    {
        var (votes, complaints) = (0, 0);
        Watch("withhold-votes", protocol, run => run.Says += (_, message) =>
        {
            votes += message is Vote or Complaint { LastVote: not null } ? 1 : 0;
            complaints += message is Complaint ? 1 : 0;
        });

        Assert.Equal(0, votes);
        Assert.True(complaints > Runs);
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_certificate_withholder_forms_no_certificates_and_views_time_out(string protocol)
    {
        var (formed, timeouts) = (0, 0L);
        Watch("withhold-certificates", protocol, run =>
        {
            run.Forms += () => formed++;
            run.Ended += () => timeouts += run.Timeouts;
        });

        Assert.Equal(0, formed);
        Assert.True(timeouts > Runs, $"{timeouts}");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_spammer_complains_more_than_all_others_together_and_about_views_to_come(string protocol)
    {
        var (spam, honest, ahead) = (0, 0, 0);
        Watch("spam-complaints", protocol, run =>
        {
            run.Says += (sender, message) =>
            {
                spam += message is Complaint ? 1 : 0;
                ahead += message is Complaint { Statement.View: var view } && view > sender.View ? 1 : 0;
            };
            run.HonestSay += message => honest += message is Complaint ? 1 : 0;
        });

        Assert.True(spam > honest && ahead > Runs, $"{spam} of the spammer, {honest} of the others, {ahead} ahead");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_stale_proposer_builds_on_certificates_that_it_knows_to_be_old(string protocol)
    {
        var (stale, seen) = (0, 0);
        Watch("stale-justify", protocol, run =>
        {
            run.Says += (sender, message) => stale += message is Proposal { Block.Justify.View: var view } && view < sender.Replica.Record.HighQc.View ? 1 : 0;
            run.Hears += (_, receiver, happened) =>
                seen += happened is ReplicaEvent.ProposalReceived { Proposal.Value.Block.Justify.View: var view } && view < receiver.Replica.Record.HighQc.View ? 1 : 0;
        },
        // In the one-round protocol the opportunity is rare.
        runs: 4 * Runs);

        Assert.True(stale > Runs / 3 && seen > Runs / 3, $"{stale} sent, {seen} received by one who knows better");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_selective_sender_leaves_somebody_out_of_its_proposals(string protocol)
    {
        var left = 0;
        Watch("selective", protocol, run =>
        {
            var receivers = new Dictionary<BlockId, int>();
            run.Says += (_, message) =>
            {
                if (message is Proposal { Block.Id: var id })
                    receivers[id] = receivers.GetValueOrDefault(id) + 1;
            };
            run.Ended += () => left += receivers.Values.Count(receivers => receivers < 3);
        });

        Assert.True(left > Runs / 2, $"{left}");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_slow_leader_proposes_late_in_its_views_and_some_of_its_blocks_commit(string protocol)
    {
        var (late, committed) = (0, 0);
        Watch("slow-leader", protocol, run =>
        {
            run.Hears += (waited, receiver, happened) =>
                late += happened is ReplicaEvent.ProposalReceived { Proposal.Value.Block.View: var view } && view == receiver.View && waited > TimeSpan.FromMilliseconds(40) ? 1 : 0;
            run.Ended += () => committed += run.HonestChain.Count(block => run.IsByzantine(block.Proposer));
        });

        Assert.True(late > Runs && committed > Runs / 2, $"{late} late, {committed} committed");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_silent_leader_never_proposes_and_its_views_time_out(string protocol)
    {
        var (proposals, timeouts) = (0, 0L);
        Watch("silent-leader", protocol, run =>
        {
            run.Says += (_, message) => proposals += message is Proposal ? 1 : 0;
            run.Ended += () => timeouts += run.Timeouts;
        });

        Assert.Equal(0, proposals);
        Assert.True(timeouts > Runs, $"{timeouts}");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_flooder_forwards_more_than_there_is_room_for_and_fills_most_of_what_is_ordered(string protocol)
    {
        var (refused, madeUp, real) = (0, 0, 0);
        Watch("flood", protocol, run =>
        {
            run.Refused += (reason, count) => refused += reason == Refusal.OverBound ? count : 0;
            run.Ended += () =>
            {
                foreach (var batch in run.HonestChain.SelectMany(block => block.Batches))
                    (madeUp, real) = Flooder.IsMadeUp(batch) ? (madeUp + batch.Count, real) : (madeUp, real + batch.Count);
            };
        });

        Assert.True(refused > Runs && madeUp > 10 * real, $"{refused} refused, {madeUp} made-up commands and {real} real ones ordered");
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_replayer_resends_old_messages_of_others_and_forwards_ordered_commands(string protocol)
    {
        var (inOtherNames, forwarded, late) = (0, 0, 0);
        Watch("replay", protocol, run =>
        {
            run.Says += (sender, message) =>
            {
                var signer = message switch
                {
                    Proposal proposal => proposal.From,
                    Vote vote => vote.From,
                    _ => sender.Id,
                };
                inOtherNames += signer != sender.Id ? 1 : 0;
            };
            run.Forwards += passed =>
            {
                var ordered = run.HonestChain.SelectMany(block => block.Batches).Select(batch => batch.Key).ToHashSet();
                forwarded += passed.Batches.Any(batch => ordered.Contains(batch.Key)) ? 1 : 0;
            };
            run.Refused += (reason, count) => late += reason == Refusal.OldView ? count : 0;
        });

        Assert.True(
            inOtherNames > 10 * Runs && forwarded > 10 * Runs && late > 10 * Runs,
            $"{inOtherNames} said in others' names, {forwarded} forwarded again, {late} refused");
    }

    [Fact]
    public void Seeds_draw_every_behaviour_and_combine_different_ones_with_seven_replicas()
    {
        var drawn = Enumerable.Range(1, 300).Select(seed => Planner.Draw((ulong)seed, DefaultWorld with { Replicas = 7, Faults = ["byzantine", "improvisers"] })
            .Faults.OfType<Fault.Byzantine>().ToList()).ToList();

        Assert.Equal(Behaviours.Names.Order(StringComparer.Ordinal), drawn.SelectMany(faults => faults).Select(fault => fault.Behaviour).Distinct().Order(StringComparer.Ordinal));
        Assert.All(drawn, faults => Assert.InRange(faults.Select(fault => fault.Replica).Distinct().Count(), 0, 2));
        Assert.True(drawn.Count(faults => faults.Select(fault => fault.Behaviour).Distinct().Count() == 2) > 70);
    }

    /// <summary>Runs some seeds with four replicas, and requires the Byzantine one to act in at least a third of the runs.</summary>
    private static void Watch(string behaviour, string protocol, Action<WatchedRun> watch, int runs = Runs)
    {
        var acts = Enumerable.Range(1, runs)
            .Select(seed => new WatchedRun(new ByzantineRun(behaviour, protocol, 4, seed), watch).Run())
            .ToList();

        Assert.InRange(acts.Count(times => times > 0), runs / 3, runs);
    }
}

using System.Collections.Immutable;

namespace HotStuff.Consensus.Tests;

/// <summary>How a replica recovers at startup before it votes, and what it may sign if its safety record turns out to be stale.</summary>
public sealed class RecoveryTests
{
    private const int Number = 40;
    private readonly Inputs _inputs = new();

    [Fact]
    public void A_replica_that_starts_asks_all_others_and_asks_those_again_that_have_not_answered()
    {
        var (replica, effects) = Start(3);
        Assert.Equal([0, 1, 2], Inquiries(effects));
        Assert.Empty(Inquiries(replica.Take(_inputs, Answer(1))));
        var again = Expire(replica, TimerKind.Inquiry);
        Assert.Equal([0, 2], Inquiries(again));
        Assert.Equal([2], Inquiries(replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(2)))));
        Assert.Empty(Inquiries(replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(1)))));
    }

    [Fact]
    public void A_starting_replica_votes_only_after_all_have_responded_and_then_for_the_pending_proposal()
    {
        var (replica, _) = Start(3);
        var block = _inputs.Child(_inputs.Genesis, 1, first: 1);
        var proposed = replica.Take(_inputs, _inputs.Propose(block));
        Assert.Equal([Refusal.Remembering], proposed.Refusals());
        Assert.Empty(replica.Take(_inputs, Answer(1)).Sent<Vote>());
        Assert.Empty(replica.Take(_inputs, Answer(0)).Sent<Vote>());
        Assert.Equal(block.Id, Assert.Single(replica.Take(_inputs, Answer(2)).Sent<Vote>()).Statement.Block);
    }

    [Fact]
    public void A_recovering_replica_may_complain_and_then_does_not_vote_in_that_view()
    {
        var (replica, _) = Start(3);
        replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, 1, first: 1)));
        var complained = Expire(replica, TimerKind.View);
        Assert.Equal(new View(1), Assert.Single(complained.Sent<Complaint>()).Statement.View);
        Assert.Equal(new View(1), Assert.Single(complained.OfType<Effect.Persist>()).Record.HighestComplaint);
        var last = AnswerOfAll(replica);
        Assert.Contains(new Effect.TrustRecord(true), last);
        Assert.Empty(last.Sent<Vote>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_quorum_including_the_replica_is_enough_after_the_recovery_timeout(bool waitsForOneMore)
    {
        var (replica, started) = Start(3);
        Assert.Equal(new PacemakerSettings().RecoveryTimeout, TimeToRecover(started));
        replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, 1, first: 1)));
        replica.Take(_inputs, Answer(1));
        if (waitsForOneMore)
            Assert.Empty(Expire(replica, TimerKind.Recovery).Sent<Vote>());
        var second = replica.Take(_inputs, Answer(0));
        Assert.Equal(waitsForOneMore, second.Sent<Vote>().Any());
        if (!waitsForOneMore)
        {
            Assert.Empty(Expire(replica, TimerKind.Inquiry).Sent<Vote>());
            Assert.Single(Expire(replica, TimerKind.Recovery).Sent<Vote>());
        }
    }

    [Fact]
    public void A_blank_replica_votes_only_after_f_plus_1_peers_that_know_their_votes_have_responded()
    {
        var (replica, _) = Start(3, isBlank: true);
        replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, 1, first: 1)));
        AnswerOfAll(replica);
        Expire(replica, TimerKind.Recovery);
        replica.Take(_inputs, Answer(1, knows: true));
        replica.Take(_inputs, Answer(1, knows: true));
        Assert.True(replica.Status.IsBlank);
        Assert.Equal([0, 2], Inquiries(Expire(replica, TimerKind.Inquiry)));

        Assert.Single(replica.Take(_inputs, Answer(2, knows: true)).Sent<Vote>());
    }

    [Fact]
    public void A_founded_replica_recovers_as_after_any_start_and_writes_a_record()
    {
        var (replica, _) = Start(3, isBlank: true);

        Assert.Empty(replica.Advance(new ReplicaEvent.Founded(Epoch.Genesis)).OfType<Effect.TrustRecord>());

        Assert.Equal(
            [typeof(Effect.Persist), typeof(Effect.TrustRecord)],
            AnswerOfAll(replica).Where(effect => effect is Effect.Persist or Effect.TrustRecord).Select(effect => effect.GetType()));
    }

    [Fact]
    public void A_blank_replica_that_has_seen_a_certificate_cannot_be_founded()
    {
        var (replica, _) = Start(3, isBlank: true);
        replica.Take(_inputs, Answer(0, highQc: _inputs.Certify(_inputs.Child(_inputs.Genesis, 1, first: 1)), knows: true));

        replica.Advance(new ReplicaEvent.Founded(Epoch.Genesis));

        Assert.Equal((true, false), (replica.Status.IsBlank, replica.Status.MayFound));
    }

    [Fact]
    public void A_validator_without_the_keys_of_its_epoch_vouches_for_nobody()
    {
        var replica = _inputs.Started(3, new ReplicaOptions { LacksKeys = true });

        Assert.Empty(replica.Take(_inputs, new Inquiry(new ReplicaId(0), Number)).Sent<Recollection>());
    }

    [Fact]
    public void After_a_clean_stop_the_recovery_timeout_is_short()
    {
        var (_, started) = Start(3, stoppedCleanly: true);
        Assert.Equal(new PacemakerSettings().ComplaintRetry, TimeToRecover(started));
    }

    [Fact]
    public void A_late_recovery_response_counts_if_it_shows_an_unknown_signature()
    {
        var (replica, _) = Start(3);
        replica.Take(_inputs, Answer(0));
        replica.Take(_inputs, Answer(1));
        Expire(replica, TimerKind.Recovery);
        Assert.Equal([2], Inquiries(replica.Advance(new ReplicaEvent.PeerAuthenticated(new ReplicaId(2)))));

        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2);
        var late = replica.Take(_inputs, Answer(2, held: Held("vote", blocks[1])));
        Assert.Equal([0, 1, 2], Inquiries(late));
        Assert.Contains(new Effect.TrustRecord(false), late);
        Assert.Equal([Refusal.Remembering], replica.Take(_inputs, _inputs.Propose(blocks[0])).Refusals());
        Assert.Equal(new View(4), Assert.Single(AnswerOfAll(replica, Number + 1).OfType<Effect.RecordWasOld>()).Floor);
    }

    [Fact]
    public void A_starting_leader_does_not_propose_before_it_has_recovered()
    {
        var (replica, _) = Start(1);
        Assert.Empty(replica.Advance(new ReplicaEvent.CommandsArrived([SignedCommands(1, 1)], IsForwarded: false)).OfType<Effect.Broadcast>());
        replica.Take(_inputs, Answer(0, about: 1));
        replica.Take(_inputs, Answer(3, about: 1));
        Assert.Single(replica.Take(_inputs, Answer(2, about: 1)).OfType<Effect.Broadcast>());
    }

    [Fact]
    public void Duplicate_responses_and_those_for_another_start_or_replica_do_not_count()
    {
        var (replica, _) = Start(3);
        replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, 1, first: 1)));
        Assert.Empty(replica.Take(_inputs, Answer(0, number: Number - 1)).Sent<Vote>());
        Assert.Empty(replica.Take(_inputs, Answer(0, about: 2)).Sent<Vote>());
        Assert.Empty(replica.Take(_inputs, Answer(1)).Sent<Vote>());
        Assert.Empty(replica.Take(_inputs, Answer(2)).Sent<Vote>());
        Assert.Empty(replica.Take(_inputs, Answer(2)).Sent<Vote>());
        Assert.Single(replica.Take(_inputs, Answer(0)).Sent<Vote>());
    }

    [Fact]
    public void A_recovery_response_has_the_latest_signature_of_each_kind()
    {
        var replica = _inputs.Started(2);
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2);
        replica.Take(_inputs, _inputs.Propose(blocks[0]));
        replica.Take(_inputs, _inputs.VoteOf(1, blocks[0]));
        replica.Take(_inputs, _inputs.ComplainAbout(1, 1));
        var told = Assert.Single(replica.Take(_inputs, new Inquiry(new ReplicaId(1), 7)).Sent<Recollection>());
        Assert.Equal((UInt128)7, told.Number);
        Assert.Equal(_inputs.VoteOf(1, blocks[0]), told.Held.Vote);
        Assert.Equal(new View(1), told.Held.Complaint!.Statement.View);
        Assert.Equal(blocks[0].Id, told.Held.Proposal!.Statement.Block);
        Assert.Null(_inputs.RefusalOf(told));

        replica.Take(_inputs, _inputs.ComplainAbout(1, 2, entry: _inputs.GiveUp(1), lastVote: _inputs.VoteOf(1, blocks[1])));
        told = Assert.Single(replica.Take(_inputs, new Inquiry(new ReplicaId(1), 8)).Sent<Recollection>());
        Assert.Equal((new View(2), new View(2)), (told.Held.Vote!.Statement.View, told.Held.Complaint!.Statement.View));
    }

    [Theory]
    [InlineData("vote")]
    [InlineData("complaint")]
    [InlineData("proposal")]
    public void A_replica_with_a_stale_record_waits_for_a_quorum_and_abstains_until_two_views_above_the_highest_reported(string kind)
    {
        var (replica, _) = Start(3);
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2, 3, 4);
        replica.Take(_inputs, Answer(0, held: Held(kind, blocks[2])));
        Assert.Empty(replica.Take(_inputs, Answer(1, highQc: _inputs.Certify(blocks[1]))).OfType<Effect.RecordWasOld>());

        var last = replica.Take(_inputs, Answer(2, tc: _inputs.GiveUp(4)));
        Assert.Equal(new View(6), Assert.Single(last.OfType<Effect.RecordWasOld>()).Floor);
        Assert.Equal(new View(6), Assert.Single(last.OfType<Effect.Persist>()).Record.Floor);
        Assert.Equal(new View(6), replica.Status.Floor);
        Assert.NotEmpty(replica.Advance(new ReplicaEvent.TimerFired(new TimerKey(TimerKind.View, Epoch.Genesis, new View(5)))).Sent<Complaint>());
    }

    [Fact]
    public void Signatures_that_the_record_already_has_do_not_mark_it_as_stale()
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2);
        var record = SafetyRecord.Initial(_inputs.GenesisQc) with
        {
            LastVote = _inputs.VoteOf(3, blocks[1]),
            HighestComplaint = new View(2),
            HighQc = _inputs.Certify(blocks[0]),
            HighTc = _inputs.GiveUp(1),
        };
        var replica = _inputs.Replica(3, recovered: new RecoveredState(record, _inputs.Genesis, blocks, Number));
        replica.Advance(new ReplicaEvent.Started());
        replica.Take(_inputs, Answer(0, held: Held("vote", blocks[1])));
        replica.Take(_inputs, Answer(1, held: Held("complaint", blocks[1])));
        var last = replica.Take(_inputs, Answer(2));
        Assert.Empty(last.OfType<Effect.RecordWasOld>());
        Assert.Contains(last, effect => effect is Effect.StopTimer { Kind: TimerKind.Inquiry });
    }

    [Fact]
    public void A_replica_votes_only_for_blocks_whose_view_and_justify_are_above_its_floor()
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2, 3, 7, 8, 9);
        var floor = _inputs.Safety(0, SafetyRecord.Initial(_inputs.GenesisQc) with { Floor = new View(6) });
        var tree = new BlockTree(_inputs.Genesis);
        foreach (var block in blocks)
            tree.Add(block, null);
        Assert.Equal(Refusal.BelowFloor, floor.SignVote(blocks[2], tree, out _));
        Assert.Equal(Refusal.BelowFloor, floor.SignVote(blocks[3], tree, out var vote));
        Assert.Null(vote);
        Assert.Null(floor.SignVote(blocks[4], tree, out _));
        Assert.Null(_inputs.Safety(2, SafetyRecord.Initial(_inputs.GenesisQc) with { Floor = new View(6) }).SignProposal(blocks[1]));
    }

    [Fact]
    public void A_replica_that_lost_votes_asks_the_others_to_continue_until_a_certificate_is_above_its_floor()
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2, 3, 4);
        var (replica, floor) = Forgetful(blocks[0]);
        Assert.Equal(new View(3), floor);
        Assert.Equal([0, 1, 2], Inquiries(Expire(replica, TimerKind.Inquiry)));
        replica.Take(_inputs, Answer(0, highQc: _inputs.Certify(blocks[3])));
        Assert.Null(replica.Status.Floor);
        Assert.Empty(Inquiries(Expire(replica, TimerKind.Inquiry)));
    }

    [Fact]
    public void An_idle_leader_proposes_empty_blocks_for_a_replica_that_lost_votes_and_persists_its_certificates_before_responding()
    {
        var replica = _inputs.Started(1);
        Assert.Empty(replica.Take(_inputs, new Inquiry(new ReplicaId(3), Number)).OfType<Effect.Broadcast>());
        replica.Take(_inputs, new NextView(new ReplicaId(0), _inputs.GenesisQc, _inputs.GiveUp(4)));
        var asked = replica.Take(_inputs, new Inquiry(new ReplicaId(3), Number) { Floor = new View(6) });
        Assert.Equal(new View(4), Assert.Single(asked.TakeWhile(effect => effect is not Effect.Send).OfType<Effect.Persist>()).Record.HighTc!.View);
        Assert.Empty(Assert.IsType<Proposal>(Assert.Single(asked.OfType<Effect.Broadcast>()).Message).Block.Batches);
    }

    [Fact]
    public void A_replica_persists_the_certificates_of_every_recovery_response_before_sending_it()
    {
        var replica = _inputs.Started(2);
        replica.Take(_inputs, new NextView(new ReplicaId(0), _inputs.GenesisQc, _inputs.GiveUp(4)));

        var asked = replica.Take(_inputs, new Inquiry(new ReplicaId(3), Number));

        Assert.Equal(new View(4), Assert.Single(asked.TakeWhile(effect => effect is not Effect.Send).OfType<Effect.Persist>()).Record.HighTc!.View);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void When_all_others_are_past_its_floor_a_replica_votes_for_a_block_justified_by_their_highest_certificate(int forgetful, bool votes)
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2, 6);
        var (replica, _) = Forgetful(blocks[0]);
        replica.Take(_inputs, _inputs.Propose(blocks[0]));
        replica.Take(_inputs, _inputs.Propose(blocks[1]));
        var proposal = _inputs.Propose(blocks[2], entry: _inputs.GiveUp(5));
        Assert.Equal([Refusal.BelowFloor], replica.Take(_inputs, proposal).Refusals());

        // A replica in a view at or below the floor may still vote.
        replica.Take(_inputs, Answer(0, highQc: _inputs.Certify(blocks[1]), knows: true));
        replica.Take(_inputs, Answer(1, tc: _inputs.GiveUp(5), knows: forgetful < 2));
        replica.Take(_inputs, Answer(2, tc: _inputs.GiveUp(5), knows: forgetful < 1));
        Assert.Null(replica.Record.LastVote);
        replica.Take(_inputs, Answer(0, highQc: _inputs.Certify(blocks[1]), tc: _inputs.GiveUp(5), knows: true));
        Assert.Equal(votes, replica.Record.LastVote?.Statement.Block == blocks[2].Id);
    }

    [Fact]
    public void The_replacement_of_a_lost_lock_does_not_apply_to_a_later_loss()
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 9);
        var tree = new BlockTree(_inputs.Genesis);
        foreach (var block in blocks)
            tree.Add(block, null);
        var safety = _inputs.Safety(0, SafetyRecord.Initial(_inputs.GenesisQc));
        safety.RaiseFloor(new View(5));
        safety.ReplaceLostLock(new View(1));

        safety.RaiseFloor(new View(5));
        Assert.Equal(Refusal.BelowFloor, safety.SignVote(blocks[1], tree, out _));
        safety.ReplaceLostLock(new View(1));
        Assert.Null(safety.SignVote(blocks[1], tree, out _));
    }

    [Fact]
    public void Fetching_an_unknown_block_of_its_own_makes_a_replica_repeat_its_recovery()
    {
        var (replica, _) = Start(2);
        replica.Take(_inputs, Answer(0, about: 2));
        replica.Take(_inputs, Answer(1, about: 2));
        replica.Take(_inputs, Answer(3, about: 2));
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2, 3);
        var fetched = replica.Advance(Inputs.Fetched(blocks));
        Assert.Equal([0, 1, 3], Inquiries(fetched));
        foreach (var peer in new[] { 0, 1 })
            Assert.Empty(replica.Take(_inputs, Answer(peer, about: 2, number: Number + 1)).OfType<Effect.RecordWasOld>());
        Assert.Equal(new View(4), Assert.Single(replica.Take(_inputs, Answer(3, about: 2, number: Number + 1)).OfType<Effect.RecordWasOld>()).Floor);
        Assert.Empty(Inquiries(replica.Advance(Inputs.Fetched(blocks))));
    }

    [Fact]
    public void A_forged_signature_cannot_silence_a_replica()
    {
        var block = _inputs.Child(_inputs.Genesis, 1, first: 1);
        var forged = _inputs.VoteOf(0, block);
        Assert.Equal(Refusal.BadSignature, _inputs.RefusalOf(Answer(0, held: Held("vote", block) with { Vote = forged })));
        Assert.Equal(Refusal.BadSignature, _inputs.RefusalOf(Answer(0, held: Held("vote", block) with
        {
            Vote = forged with { Share = new SignatureShare(new ReplicaId(3), forged.Share.Signature) },
        })));
        var complaint = Held("complaint", block);
        Assert.Equal(Refusal.BadSignature, _inputs.RefusalOf(Answer(0, held: complaint with
        {
            Complaint = complaint.Complaint! with { Statement = new ComplaintStatement(Epoch.Genesis, new View(99)) },
        })));
        var proposal = Held("proposal", block);
        Assert.Equal(Refusal.BadSignature, _inputs.RefusalOf(Answer(0, held: proposal with
        {
            Proposal = proposal.Proposal! with { Statement = proposal.Proposal.Statement with { View = new View(99) } },
        })));
        Assert.Null(_inputs.RefusalOf(Answer(0, held: Held("proposal", block))));
    }

    [Fact]
    public void A_single_replica_needs_no_recovery_responses()
    {
        var inputs = new Inputs(1);
        var replica = inputs.Replica(0, recovered: RecoveredState.Fresh(inputs.Committee.Chain) with { Inquiry = Number });
        replica.Advance(new ReplicaEvent.Started());
        Assert.Single(replica.Advance(new ReplicaEvent.CommandsArrived([SignedCommands(1, 1)], IsForwarded: false)).OfType<Effect.Broadcast>());
    }

    private static TimeSpan TimeToRecover(ImmutableArray<Effect> started) =>
        Assert.Single(started.OfType<Effect.StartTimer>(), start => start.Timer.Kind == TimerKind.Recovery).After;

    private static ImmutableArray<Effect> Expire(Replica replica, TimerKind timer) =>
        replica.Advance(new ReplicaEvent.TimerFired(new TimerKey(timer, Epoch.Genesis, new View(1))));

    private static int[] Inquiries(ImmutableArray<Effect> effects) =>
        [.. effects.OfType<Effect.Send>().Where(send => send.Message is Inquiry).Select(send => send.To.Index)];

    private (Replica Replica, ImmutableArray<Effect> Effects) Start(int index, bool stoppedCleanly = false, bool isBlank = false)
    {
        var recovered = RecoveredState.Fresh(_inputs.Committee.Chain) with { Inquiry = Number, StoppedCleanly = stoppedCleanly, IsBlank = isBlank };
        var replica = _inputs.Replica(index, recovered: recovered);
        return (replica, replica.Advance(new ReplicaEvent.Started()));
    }

    /// <summary>Delivers three empty recovery responses, and returns the effects of the last.</summary>
    private ImmutableArray<Effect> AnswerOfAll(Replica replica, int number = Number)
    {
        replica.Take(_inputs, Answer(0, number: number));
        replica.Take(_inputs, Answer(1, number: number));
        return replica.Take(_inputs, Answer(2, number: number));
    }

    private Recollection Answer(
        int from, int about = 3, int number = Number, HeldSignatures? held = null, QuorumCertificate? highQc = null, TimeoutCertificate? tc = null,
        bool knows = false) =>
        new(new ReplicaId(from), (UInt128)number, held ?? new HeldSignatures(new ReplicaId(about), null, null, null), highQc ?? _inputs.GenesisQc, tc)
        {
            KnowsItsVotes = knows,
        };

    /// <summary>Replica 3 after it has learned that it voted for a block that its safety record lacks.</summary>
    private (Replica Replica, View Floor) Forgetful(Block votedFor)
    {
        var (replica, _) = Start(3);
        replica.Take(_inputs, Answer(0, held: Held("vote", votedFor)));
        replica.Take(_inputs, Answer(1));
        return (replica, Assert.Single(replica.Take(_inputs, Answer(2)).OfType<Effect.RecordWasOld>()).Floor);
    }

    /// <summary>Something that replica 3 signed about a block, or about its view.</summary>
    private HeldSignatures Held(string kind, Block block)
    {
        var none = new HeldSignatures(new ReplicaId(3), null, null, null);
        var complaint = _inputs.ComplainAbout(3, block.View.Number);
        var own = _inputs.Child(_inputs.Genesis, block.View.Number, proposer: new ReplicaId(3));
        return kind switch
        {
            "vote" => none with { Vote = _inputs.VoteOf(3, block) },
            "complaint" => none with { Complaint = new SignedComplaint(complaint.Statement, complaint.Share) },
            _ => none with { Proposal = _inputs.Propose(own).Signed },
        };
    }
}

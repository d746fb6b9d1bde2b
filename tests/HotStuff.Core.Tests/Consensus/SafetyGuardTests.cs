namespace HotStuff.Consensus.Tests;

/// <summary>The guard alone, asked for what only faulty rules would ask. GuardMutations tests it inside replicas.</summary>
public sealed class SafetyGuardTests
{
    private readonly Inputs _inputs = new();
    private readonly CountingSigner _signer;

    public SafetyGuardTests() => _signer = new CountingSigner(_inputs.Keys.Signers[0]);

    private SafetyRecord Initial => SafetyRecord.Initial(_inputs.GenesisQc);

    [Fact]
    public void A_second_block_of_a_view_or_an_earlier_view_never_reaches_the_signer()
    {
        var guard = Guard(Initial);
        SignBoth(guard, Statement(5));

        AssertSignsNeither(guard, Statement(5, content: 2), "after the");
        AssertSignsNeither(guard, Statement(4), "after the");
    }

    [Fact]
    public void The_same_statement_and_a_later_phase_may_be_signed()
    {
        var guard = Guard(Initial);

        SignBoth(guard, Statement(5) with { Phase = Phase.Prepare });
        SignBoth(guard, Statement(5) with { Phase = Phase.Prepare });
        // The other block of an equivocating leader may get the prepare QC.
        guard.SignVote(Statement(5, content: 2) with { Phase = Phase.PreCommit });

        Assert.Equal(5, _signer.Requests);
    }

    [Fact]
    public void A_statement_that_the_signer_refused_does_not_count_as_signed()
    {
        var guard = Guard(Initial);
        _signer.Refuses = true;
        SignBoth(guard, Statement(5));
        _signer.Refuses = false;

        SignBoth(guard, Statement(5, content: 2));

        Assert.Equal(4, _signer.Requests);
    }

    [Fact]
    public void A_stored_vote_and_a_reserved_view_count_after_a_restart()
    {
        var guard = Guard(Initial with { LastVote = VoteIn(5), LastProposal = Statement(5) with { Block = SafetyRecord.AnyBlock } });

        AssertSignsNeither(guard, Statement(5, content: 2), "after the");
    }

    [Fact]
    public void After_a_lost_disk_nothing_is_signed_during_recovery_or_up_to_the_floor()
    {
        var guard = Guard(Initial, isTrusted: false);
        AssertSignsNeither(guard, Statement(8), "during recovery");

        guard.Check(new Effect.Persist(Initial with { Floor = new View(7) }, null));
        guard.Check(new Effect.TrustRecord(true));
        AssertSignsNeither(guard, Statement(7), "lost signatures up to v7");
        SignBoth(guard, Statement(8));

        guard.Check(new Effect.TrustRecord(false));
        AssertSignsNeither(guard, Statement(9), "during recovery");
    }

    [Fact]
    public void Nothing_is_signed_for_another_epoch_or_after_the_end_of_this_one()
    {
        var guard = Guard(Initial);
        AssertSignsNeither(guard, Statement(1) with { Epoch = new Epoch(1) }, "outside its epoch");

        guard.Check(new Effect.BeginEpoch(new EndCertificate(default, Signature.None), _inputs.Genesis, [], KnowsItsPast: true));

        AssertSignsNeither(guard, Statement(1), "outside its epoch");
    }

    [Fact]
    public void No_record_forgets_a_promise()
    {
        var locked = _inputs.Certify(Statement(3));
        var record = Initial with { LastVote = VoteIn(5), LastProposal = Statement(4), HighestComplaint = new View(5), Lock = locked };
        var guard = Guard(record);

        AssertStops(() => guard.CheckRecord(record with { LastVote = VoteIn(4) }), "forget its vote");
        AssertStops(() => guard.CheckRecord(record with { LastProposal = null }), "forget its proposal");
        AssertStops(() => guard.CheckRecord(record with { HighestComplaint = new View(4) }), "forget its complaint");
        AssertStops(() => guard.CheckRecord(record with { Lock = _inputs.GenesisQc }), "lower its lock");
    }

    [Fact]
    public void A_vote_is_neither_sent_nor_counted_before_its_record_is_written()
    {
        var record = Initial with { HighestComplaint = new View(4) };
        var (guard, vote, peer) = (Guard(record), VoteIn(5), new ReplicaId(1));
        guard.SignVote(vote.Statement);
        List<Effect> effects =
            [new Effect.Send(peer, vote), new Effect.Echo(vote), new Effect.Send(peer, _inputs.ComplainAbout(0, 4, lastVote: vote))];

        effects.ForEach(effect => AssertStops(() => guard.Check(effect), "no written safety record"));
        guard.Check(new Effect.Persist(record with { LastVote = vote }, null));
        effects.ForEach(guard.Check);
    }

    private static void SignBoth(SafetyGuard guard, VoteStatement statement)
    {
        guard.SignProposal(statement);
        guard.SignVote(statement);
    }

    private void AssertSignsNeither(SafetyGuard guard, VoteStatement statement, string violation)
    {
        AssertStops(() => guard.SignProposal(statement), violation);
        AssertStops(() => guard.SignVote(statement), violation);
    }

    private void AssertStops(Action action, string violation)
    {
        var requests = _signer.Requests;
        Assert.Contains(violation, Assert.Throws<InvalidOperationException>(action).Message, StringComparison.Ordinal);
        Assert.Equal(requests, _signer.Requests);
    }

    private SafetyGuard Guard(SafetyRecord stored, bool isTrusted = true) => new(_inputs.Committee.Scope, _signer, stored, isTrusted);

    private Vote VoteIn(long view, long content = 1) => _inputs.VoteOf(0, _inputs.Child(_inputs.Genesis, view, first: content));

    private VoteStatement Statement(long view, long content = 1) => VoteIn(view, content).Statement;

    private sealed class CountingSigner(IReplicaSigner keys) : IReplicaSigner
    {
        public int Requests { get; private set; }

        public bool Refuses { get; set; }

        public ReplicaId Replica => keys.Replica;

        public Signature SignShare(ReadOnlySpan<byte> statement) => Sign(statement);

        public Signature Sign(ReadOnlySpan<byte> statement)
        {
            Requests++;
            return Refuses ? Signature.None : keys.Sign(statement);
        }
    }
}

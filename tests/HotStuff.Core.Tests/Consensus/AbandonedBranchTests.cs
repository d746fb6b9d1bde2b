namespace HotStuff.Consensus.Tests;

/// <summary>A faulty peer offers a replica the certified blocks of a history that the owners have given up.</summary>
public sealed class AbandonedBranchTests
{
    private readonly Inputs _inputs = new();
    private readonly List<Block> _lost;

    public AbandonedBranchTests() => _lost = _inputs.Chain(_inputs.Genesis, 1, 2, 3, 4, 5, 6);

    [Theory]
    [InlineData("proposals")]
    [InlineData("blocks")]
    [InlineData("checkpoint")]
    public void A_replica_that_knows_its_closing_block_commits_only_the_ancestors_of_that_block(string offered)
    {
        var (unaware, aware) = (_inputs.Started(0), _inputs.Started(0));
        var end = new EndStatement(Epoch.Genesis, new Height(9), new BlockId(Digest.Of([1])), default, default);
        aware.Advance(new ReplicaEvent.EndCertificateFormed(new(new EndCertificate(end, Signature.None))));

        Assert.NotEqual(Height.Genesis, CommittedAfter(offered, unaware));
        Assert.Equal(Height.Genesis, CommittedAfter(offered, aware));
    }

    [Theory]
    [InlineData("proposals")]
    [InlineData("checkpoint")]
    public void A_restored_replica_commits_nothing_before_the_owners_decide(string offered) =>
        Assert.Equal(Height.Genesis, CommittedAfter(offered, RestoredAt(Salvage.FirstView)));

    [Fact]
    public void During_a_salvage_a_branch_that_turns_up_late_is_not_committed_by_its_own_certificates()
    {
        var replica = _inputs.Started(0);
        var change = EpochChange.Create(new Epoch(1), new byte[1], salvage: new Salvage(Salvage.FirstView, _inputs.Certify(_lost[0])));
        replica.Happens(new ReplicaEvent.CommandsArrived([change], IsForwarded: false));

        Assert.Equal(_lost[0].Height, CommittedAfter("blocks", replica));
    }

    [Fact]
    public void A_checkpoint_of_another_epoch_does_not_become_the_root()
    {
        var replica = _inputs.Started(0);

        replica.Advance(new ReplicaEvent.CheckpointFetched(new(Block.Opening(_inputs.Committee.Chain, _lost[^1]))));

        Assert.Equal(Height.Genesis, replica.Status.Committed);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(1L, false)]
    public void In_the_views_of_a_salvage_no_block_with_commands_gets_a_vote(long? command, bool isVoted)
    {
        var (replica, view) = (_inputs.Started(3), Salvage.FirstView.Number);
        Offer(replica, new Salvage(Salvage.FirstView, _lost[0].Justify), from: 1);

        var effects = replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, view, command), _inputs.GiveUp(view - 1)));

        Assert.Equal(isVoted, effects.Votes().Any());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_follows_the_restore_of_a_quorum_only_if_its_member_has_restored_it_whatever_its_peers_say(bool isRestored)
    {
        var replica = isRestored ? RestoredAt(Salvage.FirstView) : _inputs.Started(0);

        for (var peer = 1; peer <= 3; peer++)
            Offer(replica, Decision(10, restoredAt: [0, 1, 2]), peer);

        Assert.Equal(isRestored, replica.Status.View > Salvage.FirstView);
    }

    [Fact]
    public void An_intact_replica_follows_the_restore_of_fewer_replicas_once_f_plus_1_validators_follow_that_same_decision()
    {
        var (replica, decision) = (_inputs.Started(0), Decision(10, restoredAt: [1, 2]));

        Offer(replica, Decision(10, restoredAt: 3), from: 3);
        Offer(replica, decision, from: 1);
        Offer(replica, decision, from: 1);
        Assert.Equal(new View(1), replica.Status.View);

        Offer(replica, decision, from: 2);
        Assert.True(replica.Status.View > Salvage.FirstView);
    }

    [Fact]
    public void The_certificates_of_a_rehearsed_restore_do_not_take_a_replica_into_its_views()
    {
        var (replica, view) = (_inputs.Started(3), Salvage.FirstView.Number);

        replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, view), _inputs.GiveUp(view - 1)));

        Assert.Equal(new View(1), replica.Status.View);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(55)]
    public void A_replica_that_is_restored_again_ignores_the_decision_and_the_blocks_of_the_earlier_restore_whatever_their_date(int date)
    {
        var (replica, first) = (RestoredAt(Salvage.FirstView.Plus(50)), Salvage.FirstView.Number + date);
        for (var peer = 1; peer <= 3; peer++)
            Offer(replica, Decision(date, restoredAt: 0), peer);
        Assert.Equal(new View(1), replica.Status.View);

        Offer(replica, Decision(60, restoredAt: 50), from: 1);
        replica.Take(_inputs, _inputs.Propose(_inputs.Chain(_inputs.Genesis, first, first + 1)[^1]));

        Assert.Equal(View.Genesis, replica.Record.HighQc.View);
    }

    [Fact]
    public void A_restored_replica_takes_no_later_block_even_if_the_decision_would_allow_that()
    {
        var replica = RestoredAt(Salvage.FirstView);
        Offer(replica, Decision(10, restoredAt: 0) with { IsExact = false }, from: 1);

        CommittedAfter("proposals", replica);

        Assert.Equal(View.Genesis, replica.Record.HighQc.View);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(50, true)]
    public void In_the_views_of_its_salvage_a_restored_replica_votes_for_and_commits_only_a_change_that_names_its_restore(int named, bool isTaken)
    {
        var (replica, view) = (RestoredAt(Salvage.FirstView.Plus(50)), Salvage.FirstView.Plus(61));
        Offer(replica, Decision(61, restoredAt: 50), from: 1);
        var change = EpochChange.Create(new Epoch(1), new byte[1], salvage: Decision(61, named));
        var closing = Formats.Default.CreateBlock(
            _inputs.Committee.Chain, Epoch.Genesis, view, new Height(1), _inputs.Leaders.LeaderOf(view), _lost[0].Justify, [change]);

        var effects = replica.Happens(new ReplicaEvent.ProposalReceived(new(_inputs.Propose(closing, _inputs.GiveUp(view.Number - 1)))));
        for (var (last, i) = (closing, 1); i <= 3; i++)
            replica.Take(_inputs, _inputs.Propose(last = _inputs.Child(last, view.Number + i)));

        Assert.Equal((isTaken, isTaken), (effects.Votes().Any(), replica.Status.Committed == closing.Height));
    }

    [Fact]
    public void A_decision_with_restores_has_one_encoding()
    {
        var decision = Decision(9, restoredAt: 0) with { Restores = new([Salvage.FirstView.Plus(2), Salvage.FirstView.Plus(1)]) };
        var bytes = decision.Encode();

        Assert.Equal(decision, Read(bytes));
        Assert.Null(Read([.. bytes[..29], .. bytes[37..45], .. bytes[29..37], .. bytes[45..]]));
        Assert.Null(Read([.. bytes[..27], 0, 0, .. bytes[45..]]));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(Read(bytes[..length])));

        static Salvage? Read(byte[] encoded) => new ReadOnlyMemory<byte>(encoded) is var rest ? Salvage.TryRead(ref rest) : null;
    }

    private static void Offer(Replica replica, Salvage decision, int from) => replica.Happens(
        new ReplicaEvent.CommandsArrived([EpochChange.Create(new Epoch(1), new byte[1], salvage: decision)], IsForwarded: true) { ForwardedBy = new(from) });

    private Salvage Decision(int date, params int[] restoredAt) =>
        new(Salvage.FirstView.Plus(date), _lost[0].Justify) { IsExact = true, Restores = new(restoredAt.Select(at => Salvage.FirstView.Plus(at))) };

    private Replica RestoredAt(View time)
    {
        var fresh = RecoveredState.Fresh(_inputs.Committee.Chain);
        return _inputs.Started(0, recovered: fresh with { Record = fresh.Record with { Floor = time } });
    }

    private Height CommittedAfter(string offered, Replica replica)
    {
        var (head, blocks) = (_lost[^1].Id, MessageVerifier.VerifyChain(_lost[^1].Id, [.. Enumerable.Reverse(_lost)])!.Value);
        List<ReplicaEvent> events = offered switch
        {
            "proposals" => _lost.ConvertAll(block => _inputs.Received(_inputs.Propose(block))),
            "blocks" => [new ReplicaEvent.BlocksFetched(blocks) { Head = head }],
            _ => [new ReplicaEvent.CheckpointFetched(blocks[^1]) { Head = head }],
        };
        events.ForEach(happened => replica.Happens(happened));
        return replica.Status.Committed;
    }
}

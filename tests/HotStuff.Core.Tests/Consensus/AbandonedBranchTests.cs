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
    public void A_restored_replica_commits_nothing_before_the_owners_decide(string offered)
    {
        var fresh = RecoveredState.Fresh(_inputs.Committee.Chain);
        var restored = _inputs.Started(0, recovered: fresh with { Record = fresh.Record with { Floor = Salvage.FirstView } });

        Assert.Equal(Height.Genesis, CommittedAfter(offered, restored));
    }

    [Fact]
    public void During_a_salvage_a_branch_that_turns_up_late_is_not_committed_by_its_own_certificates()
    {
        var replica = _inputs.Started(0);
        var change = EpochChange.Create(new Epoch(1), new byte[1], salvage: new Salvage(Salvage.FirstView, _inputs.Certify(_lost[0])));
        replica.Happens(new ReplicaEvent.CommandsArrived([change], PassedOn: false));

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

        var effects = replica.Take(_inputs, _inputs.Propose(_inputs.Child(_inputs.Genesis, view, command), _inputs.GiveUp(view - 1)));

        Assert.Equal(isVoted, effects.Votes().Any());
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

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

    [Fact]
    public void A_checkpoint_of_another_epoch_does_not_become_the_root()
    {
        var replica = _inputs.Started(0);

        replica.Advance(new ReplicaEvent.CheckpointFetched(new(Block.Opening(_inputs.Committee.Chain, _lost[^1]))));

        Assert.Equal(Height.Genesis, replica.Status.Committed);
    }

    [Fact]
    public void A_replica_that_has_executed_what_the_end_of_its_epoch_gives_up_stops_and_says_so()
    {
        var replica = _inputs.Started(0);
        var end = new EndStatement(Epoch.Genesis, CommittedAfter("proposals", replica), new BlockId(Digest.Of([1])), default, default);

        Assert.Throws<AbandonedStateException>(
            () => replica.Advance(new ReplicaEvent.EndCertificateFormed(new(new EndCertificate(end, Signature.None)))));
    }

    [Fact]
    public void A_decision_with_restores_has_one_encoding()
    {
        var decision = Salvage.Of(_lost[0].Justify, new([2, 1]));
        var bytes = decision.Encode();

        Assert.Equal(decision, Read(bytes));
        Assert.Null(Read([.. bytes[..29], .. bytes[37..45], .. bytes[29..37], .. bytes[45..]]));
        Assert.Null(Read([.. bytes[..27], 0, 0, .. bytes[45..]]));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(Read(bytes[..length])));

        static Salvage? Read(byte[] encoded) => new ReadOnlyMemory<byte>(encoded) is var rest ? Salvage.TryRead(ref rest) : null;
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

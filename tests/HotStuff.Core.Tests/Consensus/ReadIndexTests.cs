using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Consensus.Tests;

/// <summary>The height that a replica must execute before it answers a linearizable query.</summary>
public sealed class ReadIndexTests
{
    private readonly Inputs _inputs = new();

    private RecoveredState Fresh => RecoveredState.Fresh(_inputs.Committee.Chain);

    [Theory]
    [MemberData(nameof(Variants), MemberType = typeof(Scenario))]
    public void A_quorum_covers_each_command_when_it_first_executes_and_an_idle_replica_waits_for_nothing(string protocol, string leaders)
    {
        var cluster = DefaultCluster(4, protocol, leaders);
        var covering = new List<int>();
        cluster.Executed = (_, block, _) =>
        {
            if (!block.IsEmpty)
                covering.Add(cluster.Replicas.Count(replica => replica.Replica.ReadIndex?.Height >= block.Height));
        };
        cluster.Start();

        for (var command = 1; command <= 5; command++)
        {
            cluster.Submit(new ReplicaId(command % 4), SignedCommands(client: 1, command));
            cluster.Run(Second);
            Assert.All(cluster.Replicas, replica => Assert.Equal(replica.State.Height, replica.Replica.ReadIndex?.Height));
        }

        Assert.Equal(4 * 5, covering.Count);
        Assert.InRange(covering.Min(), 3, 4);
    }

    [Fact]
    public void A_recovering_replica_has_no_index()
    {
        Assert.NotNull(_inputs.Started(3).ReadIndex);
        Assert.Null(_inputs.Started(3, recovered: Fresh with { Inquiry = 40 }).ReadIndex);
    }

    [Theory]
    [InlineData(1, 2L)]
    [InlineData(2, null)]
    public void A_replica_that_lost_votes_has_an_index_only_with_a_lock_above_its_floor(long floor, long? index)
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2);
        Assert.Equal(index, IndexOf(LockedOn(blocks[1]) with { Floor = new View(floor) }, blocks));
    }

    [Fact]
    public void A_replica_that_lacks_its_locked_block_has_no_index()
    {
        var blocks = _inputs.Chain(_inputs.Genesis, 1, 2);
        Assert.Null(IndexOf(LockedOn(blocks[1]), [blocks[0]]));
    }

    [Fact]
    public void A_replica_that_has_locked_the_end_of_its_epoch_has_no_index()
    {
        var change = EpochChange.Create(new Epoch(1), new byte[] { 1 });
        var closing = Formats.Default.CreateBlock(_inputs.Committee.Chain, Epoch.Genesis, new View(1), new Height(1), default, _inputs.GenesisQc, [change]);
        List<Block> blocks = [closing, _inputs.Child(closing, 2)];

        Assert.Equal(0, IndexOf(Fresh.Record, blocks));
        Assert.All(blocks, block => Assert.Null(IndexOf(LockedOn(block), blocks)));
    }

    private SafetyRecord LockedOn(Block block) => Fresh.Record with { Lock = _inputs.Certify(block) };

    private long? IndexOf(SafetyRecord record, List<Block> blocks)
    {
        var tree = new BlockTree(_inputs.Genesis);
        blocks.ForEach(block => tree.Add(block, committedByJustify: null));
        return ReadIndex.Of(record, tree, new ChainedRules())?.Height.Number;
    }
}

namespace HotStuff.Consensus.Tests;

/// <summary>Blocks that a replica gets after their certificates, because messages over different connections overtake each other.</summary>
[Trait("Run", "long")]
public class LateBlockTests
{
    private readonly Inputs _inputs = new();

    [Theory]
    [InlineData(0, 1, 2)]
    [InlineData(0, 2, 1)]
    [InlineData(1, 0, 2)]
    [InlineData(1, 2, 0)]
    [InlineData(2, 0, 1)]
    [InlineData(2, 1, 0)]
    public void In_whatever_order_late_blocks_come_they_are_taken_without_being_fetched(params int[] order)
    {
        var replica = _inputs.Started(0);
        var chain = _inputs.Chain(_inputs.Genesis, 1, 2, 3);
        replica.Take(_inputs, new NextView(new ReplicaId(1), _inputs.Certify(chain[2]), null));
        Assert.Equal(new View(4), replica.Status.View);

        var effects = order.SelectMany(i => replica.Take(_inputs, _inputs.Propose(chain[i]))).ToList();

        Assert.Equal(chain, effects.OfType<Effect.Keep>().Select(keep => keep.Block));
        Assert.Equal([chain[0].Id], effects.OfType<Effect.Commit>().SelectMany(commit => commit.Blocks).Select(block => block.Id));
        Assert.Equal(0, replica.Holdings.Orphans);
    }

    [Fact]
    public void A_replica_that_is_behind_stores_each_certified_block_that_it_gets_once_so_that_no_fetch_asks_for_it()
    {
        var (replica, chain) = (_inputs.Started(0), _inputs.Chain(_inputs.Genesis, 1, 2, 3, 4, 5, 6));

        Assert.Equal([chain[1], chain[2]], StoredBeforeFetch(replica, chain[1..4]));
        Assert.Equal([chain[3], chain[4]], StoredBeforeFetch(replica, chain[4..]).OrderBy(block => block.Height));
    }

    [Fact]
    public void A_replica_that_stays_behind_stores_no_more_than_the_bytes_of_a_snapshot_interval()
    {
        var chain = _inputs.Chain(_inputs.Genesis, 1, 2, 3, 4, 5, 6);
        var replica = _inputs.Started(0, new() { Limits = Formats.Default.Limits with { SnapshotBytes = 3 * chain[1].Encoded.Length } });

        Assert.Equal(3, StoredBeforeFetch(replica, chain[1..4]).Count + StoredBeforeFetch(replica, chain[4..]).Count);
    }

    [Fact]
    public void A_proposer_evicts_only_its_own_orphan_blocks()
    {
        var replica = _inputs.Started(0);
        var chain = _inputs.Chain(_inputs.Genesis, 1, 2, 3, 4, 6, 10, 14, 18, 22);
        replica.Take(_inputs, _inputs.Propose(chain[2]));
        foreach (var block in chain.Skip(4))
            replica.Take(_inputs, _inputs.Propose(block, _inputs.GiveUp(block.View.Number - 1)));

        // The latest four of replica 2's five blocks are kept, and the one block of replica 3.
        Assert.Equal(5, replica.Holdings.Orphans);
    }

    private List<Block> StoredBeforeFetch(Replica replica, List<Block> proposed)
    {
        proposed.ForEach(block => replica.Take(_inputs, _inputs.Propose(block)));
        var effects = replica.Happens(new ReplicaEvent.TimerFired(new TimerKey(TimerKind.Fetch, Epoch.Genesis, replica.Status.View)));
        Assert.Single(effects.OfType<Effect.FetchBlocks>());
        return [.. effects.TakeWhile(effect => effect is not Effect.FetchBlocks).OfType<Effect.Keep>().Select(keep => keep.Block)];
    }
}

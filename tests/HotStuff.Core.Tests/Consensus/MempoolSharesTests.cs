namespace HotStuff.Consensus.Tests;

/// <summary>One origin's commands cannot take another origin's capacity in the mempool or its share of blocks.</summary>
public class MempoolSharesTests
{
    private static readonly HashSet<BatchKey> Nothing = [];
    private static readonly ReplicaId Greedy = new(1);
    private static readonly ReplicaId Modest = new(2);

    private readonly Mempool _mempool = new(new MempoolBounds(OwnCommands: 10, OwnBytes: 10_000, PeerCommands: 10, PeerBytes: 10_000));

    [Fact]
    public void A_peer_that_fills_its_share_leaves_the_shares_of_local_clients_and_other_peers_free()
    {
        for (var i = 1; i <= 10; i++)
            Assert.True(_mempool.Add(SignedCommands(client: 100, first: i), Greedy));

        Assert.False(_mempool.Add(SignedCommands(client: 100, first: 11), Greedy));
        Assert.True(_mempool.Add(SignedCommands(client: 1, first: 1, count: 10), forwardedBy: null));
        Assert.True(_mempool.Add(SignedCommands(client: 2, first: 1, count: 10), Modest));
        Assert.Equal((30, 10), (_mempool.Commands, _mempool.OwnCommands));
    }

    [Fact]
    public void A_block_alternates_between_origins()
    {
        var greedy = Enumerable.Range(1, 8).Select(i => SignedCommands(client: 100, first: i)).ToList();
        var own = SignedCommands(client: 1, first: 1);
        var modest = SignedCommands(client: 2, first: 1);
        greedy.ForEach(batch => _mempool.Add(batch, Greedy));
        _mempool.Add(own, forwardedBy: null);
        _mempool.Add(modest, Modest);

        Assert.Equal([own, greedy[0], modest, greedy[1]], Pick(4));
    }

    [Fact]
    public void Bytes_count_as_much_as_commands()
    {
        var small = Enumerable.Range(1, 6).Select(i => SignedCommands(client: 1, first: i)).ToList();
        var large = Enumerable.Range(1, 2).Select(i => Formats.Default.CreateBatch(new ClientId(100), i, [new byte[1_200]])).ToList();
        large.ForEach(batch => _mempool.Add(batch, Greedy));
        small.ForEach(batch => _mempool.Add(batch, forwardedBy: null));

        Assert.Equal([.. small, large[0]], Pick(100, maxBytes: 3_000));
    }

    [Fact]
    public void Batches_as_large_as_a_block_have_precedence_in_one_block_of_four_and_origins_alternate()
    {
        var large = SignedCommands(client: 100, first: 1, count: 4);
        var small = Enumerable.Range(1, 8).Select(i => SignedCommands(client: 1, first: i)).ToList();
        _mempool.Add(large, Greedy);
        small.ForEach(batch => _mempool.Add(batch, forwardedBy: null));

        var withLarge = Enumerable.Range(0, 16).Where(proposals => Pick(4, proposals: proposals).Contains(large)).ToList();

        Assert.Equal([7, 15], withLarge);
    }

    [Fact]
    public void Picking_twice_for_the_same_block_gives_the_same_batches()
    {
        _mempool.Add(SignedCommands(client: 100, first: 1, count: 4), Greedy);
        _mempool.Add(SignedCommands(client: 1, first: 1, count: 4), forwardedBy: null);

        for (var proposals = 0; proposals < 16; proposals++)
            Assert.Equal(Pick(4, proposals: proposals), Pick(4, proposals: proposals));
    }

    [Fact]
    public void A_batch_that_another_origin_brought_first_has_its_place_in_both_queues_and_is_picked_and_removed_once()
    {
        var shared = SignedCommands(client: 1, first: 1);
        var greedy = Enumerable.Range(1, 8).Select(i => SignedCommands(client: 100, first: i)).ToList();
        greedy.ForEach(batch => _mempool.Add(batch, Greedy));
        _mempool.Add(shared, Greedy);
        _mempool.Add(shared, forwardedBy: null);
        _mempool.Add(shared, Modest);

        Assert.Equal([shared, greedy[0]], Pick(2));
        Assert.Single(Pick(10), shared);
        Assert.Equal(9, _mempool.Commands);

        _mempool.Remove(BlockOf([shared, .. greedy]));

        Assert.True(_mempool.IsEmpty);
        Assert.Equal((0, 0L, 0, 0L), (_mempool.Commands, _mempool.Bytes, _mempool.OwnCommands, _mempool.OwnBytes));
    }

    [Fact]
    public void Peers_together_get_the_capacity_of_local_clients_and_each_at_least_one_block()
    {
        var limits = Formats.Default.Limits with { MaxBlockCommands = 100, MaxBlockBytes = 100_000 };
        var options = DefaultOptions with { Limits = limits, MempoolCommands = 3_000, MempoolBytes = 3_000_000 };

        Assert.Equal(new MempoolBounds(3_000, 3_000_000, 1_000, 1_000_000), Of(4));
        Assert.Equal(new MempoolBounds(3_000, 3_000_000, 100, 100_000), Of(100));
        Assert.Equal(new MempoolBounds(3_000, 3_000_000, 3_000, 3_000_000), Of(1));

        MempoolBounds Of(int replicas) => MempoolBounds.Of(options, new Committee(default, Epoch.Genesis, replicas));
    }

    private IEnumerable<CommandBatch> Pick(int maxCommands, int maxBytes = 10_000, long proposals = 0) =>
        _mempool.Pick(Nothing, maxCommands, maxBytes, proposals);

    private static Block BlockOf(IReadOnlyList<CommandBatch> batches)
    {
        var inputs = new Inputs();
        return Formats.Default.CreateBlock(inputs.Committee.Chain, Epoch.Genesis, new View(1), new Height(1), default, inputs.GenesisQc, batches);
    }
}

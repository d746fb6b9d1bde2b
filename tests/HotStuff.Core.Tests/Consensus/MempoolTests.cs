namespace HotStuff.Consensus.Tests;

public class MempoolTests
{
    private static readonly HashSet<BatchKey> Nothing = [];

    private readonly Mempool _mempool = new(maxCommands: 10, maxBytes: 10_000);

    [Fact]
    public void Commands_over_the_bound_are_rejected_until_a_commit_frees_capacity()
    {
        var first = SignedCommands(client: 1, first: 1, count: 6);

        Assert.True(_mempool.Add(first, own: true));
        Assert.True(_mempool.Add(SignedCommands(client: 1, first: 7, count: 4), own: true));
        Assert.False(_mempool.Add(SignedCommands(client: 1, first: 11), own: true));
        Assert.Equal(10, _mempool.Commands);

        _mempool.Remove(BlockOf(first));

        Assert.Equal(4, _mempool.Commands);
        Assert.True(_mempool.Add(SignedCommands(client: 1, first: 11), own: true));
    }

    [Fact]
    public void Bytes_are_bounded_too()
    {
        var batch = SignedCommands(client: 1, first: 1);
        var mempool = new Mempool(maxCommands: 10, maxBytes: batch.Encoded.Length);

        Assert.True(mempool.Add(batch, own: true));
        Assert.False(mempool.Add(SignedCommands(client: 1, first: 2), own: true));
    }

    [Fact]
    public void A_batch_that_is_known_or_was_committed_lately_is_not_added_again()
    {
        var batch = SignedCommands(client: 1, first: 1);
        _mempool.Add(batch, own: true);
        Assert.True(_mempool.Add(batch, own: true));
        Assert.Equal(1, _mempool.Commands);

        _mempool.Remove(BlockOf(batch));
        Assert.True(_mempool.Add(batch, own: true));
        Assert.True(_mempool.IsEmpty);

        var early = SignedCommands(client: 2, first: 1);
        _mempool.Remove(BlockOf(early));
        Assert.True(_mempool.Add(early, own: true));
        Assert.True(_mempool.IsEmpty);
    }

    [Fact]
    public void Batches_are_picked_in_the_order_of_their_arrival_within_the_limits()
    {
        var batches = Enumerable.Range(0, 5).Select(i => SignedCommands(client: 5 - i, first: 1, count: 2)).ToList();
        batches.ForEach(batch => _mempool.Add(batch, own: true));

        Assert.Equal(batches, _mempool.Pick(Nothing, 10, 10_000));
        Assert.Equal(batches.Take(2), _mempool.Pick(Nothing, 5, 10_000));
        Assert.Equal(batches.Take(3), _mempool.Pick(Nothing, 10, 3 * batches[0].Encoded.Length));
        Assert.Equal(batches.Skip(1).Take(2), _mempool.Pick(new HashSet<BatchKey> { batches[0].Key }, 4, 10_000));
        Assert.Equal(10, _mempool.Commands);
    }

    [Fact]
    public void Local_batches_can_be_picked_separately_from_forwarded_ones()
    {
        var own = SignedCommands(client: 1, first: 1);
        _mempool.Add(SignedCommands(client: 2, first: 1), own: false);
        _mempool.Add(own, own: true);

        Assert.Same(own, Assert.Single(_mempool.PickOwn(Nothing, 10, 10_000)));
        Assert.Empty(_mempool.PickOwn(new HashSet<BatchKey> { own.Key }, 10, 10_000));
        Assert.True(_mempool.IsOwn(own.Key));
        Assert.False(_mempool.IsOwn(SignedCommands(client: 2, first: 1).Key));
    }

    [Fact]
    public void A_batch_above_the_preferred_block_size_goes_alone_and_does_not_block_later_ones()
    {
        var large = SignedCommands(client: 1, first: 1, count: 5);
        var small = SignedCommands(client: 2, first: 1);
        _mempool.Add(large, own: true);
        _mempool.Add(small, own: true);

        Assert.Same(large, Assert.Single(_mempool.Pick(Nothing, 2, 10_000)));
        Assert.Same(small, Assert.Single(_mempool.Pick(new HashSet<BatchKey> { large.Key }, 2, 10_000)));
    }

    [Fact]
    public void Pending_local_batches_are_overdue_at_every_second_check()
    {
        var own = SignedCommands(client: 1, first: 1);
        _mempool.Add(own, own: true);
        _mempool.Add(SignedCommands(client: 2, first: 1), own: false);

        Assert.Empty(Overdue());
        Assert.Equal([own], Overdue());
        Assert.Empty(Overdue());
        Assert.Equal([own], Overdue());

        _mempool.Remove(BlockOf(own));
        Assert.Empty(Overdue());
        Assert.Empty(Overdue());
    }

    [Fact]
    public void A_forwarded_batch_becomes_local_when_a_client_submits_it()
    {
        var batch = SignedCommands(client: 1, first: 1);
        _mempool.Add(batch, own: false);
        _mempool.Add(batch, own: true);
        _mempool.Add(batch, own: false);

        Overdue();
        Assert.Equal([batch], Overdue());
    }

    [Fact]
    public void At_most_one_block_of_commands_is_overdue_at_a_time_and_the_rest_follows()
    {
        var batches = Enumerable.Range(1, 5).Select(i => SignedCommands(client: i, first: 1, count: 2)).ToList();
        batches.ForEach(batch => _mempool.Add(batch, own: true));

        Overdue();
        Assert.Equal(batches[..2], Overdue(4));
        Assert.Equal(batches[2..4], Overdue(4));
        Assert.Equal(batches[..2], Overdue(4));
    }

    private static Block BlockOf(CommandBatch batch)
    {
        var inputs = new Inputs();
        return Formats.Default.CreateBlock(
            inputs.Committee.Chain, Epoch.Genesis, new View(1), new Height(1), default, inputs.GenesisQc, [batch]);
    }

    private IEnumerable<CommandBatch> Overdue(int maxCommands = 10) => _mempool.Overdue(maxCommands, 10_000);
}

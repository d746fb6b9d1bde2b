using System.Collections.Concurrent;

namespace HotStuff.Typed.Tests;

/// <summary>Ordered reads that are in flight together share a block, which delays the commands of all members.</summary>
public sealed class OrderedReadWindowTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<TaskCompletionSource<int>> _sent = [];
    private readonly OrderedReads _reads;

    public OrderedReadWindowTests() => _reads = new OrderedReads(_time, HostRuntime.Default);

    [Fact]
    public async Task Slow_reads_stay_few_in_each_block_even_after_cheap_ones_have_filled_large_blocks()
    {
        var cheap = await BlocksOfAsync(reads: 500, milliseconds: 0.01);
        _time.Advance(TimeSpan.FromSeconds(1));
        var slow = await BlocksOfAsync(reads: 500, milliseconds: 25);

        Assert.InRange(cheap.Count, 1, 9);
        Assert.InRange(slow.Max(), 2, 8);
    }

    [Fact]
    public async Task A_read_that_is_canceled_or_times_out_in_the_queue_is_never_sent()
    {
        using var cancellation = new CancellationTokenSource();
        _ = Enumerable.Range(0, OrderedReads.MinWindow).Select(_ => ReadAsync(CancellationToken.None)).ToList();
        var (canceled, late) = (ReadAsync(cancellation.Token), ReadAsync(CancellationToken.None));

        await cancellation.CancelAsync();
        _time.Advance(3 * Patience);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled.Soon());
        Assert.False((await Assert.ThrowsAsync<HotStuffClientException>(() => late.Soon())).MayHaveRun);
        Assert.Equal(OrderedReads.MinWindow, _sent.Count);
    }

    private Task<int> ReadAsync(CancellationToken cancellation) => _reads.RunAsync(
        () =>
        {
            var response = new TaskCompletionSource<int>();
            _sent.Enqueue(response);
            return response.Task;
        },
        Patience,
        cancellation);

    /// <summary>Starts all reads at once, and returns how many of them each block has.</summary>
    private async Task<List<int>> BlocksOfAsync(int reads, double milliseconds)
    {
        var (all, blocks) = (Enumerable.Range(0, reads).Select(_ => ReadAsync(CancellationToken.None)).ToList(), new List<int>());
        while (blocks.Sum() < reads)
        {
            await Eventually.Holds(() => _sent.Count == _reads.InFlight, "the reads of the next block");
            var block = _sent.ToList();
            _sent.Clear();
            _time.Advance(TimeSpan.FromMilliseconds(15 + (block.Count * milliseconds)));
            block.ForEach(response => response.SetResult(0));
            blocks.Add(block.Count);
            await Task.WhenAll(all.Take(blocks.Sum())).Soon();
        }

        return blocks;
    }
}

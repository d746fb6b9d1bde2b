using System.Collections.Concurrent;

namespace HotStuff.Typed.Tests;

/// <summary>Reads in flight delay commands: queries those of their own client, and ordered reads those of all members.</summary>
public sealed class ReadWindowTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<TaskCompletionSource<int>> _sent = [];
    private readonly ReadWindow _reads;

    public ReadWindowTests() => _reads = new ReadWindow(ReadWindow.MinOfOrderedReads, _time, HostRuntime.Default);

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
        _ = Enumerable.Range(0, ReadWindow.MinOfOrderedReads).Select(_ => ReadAsync(CancellationToken.None)).ToList();
        var (canceled, late) = (ReadAsync(cancellation.Token), ReadAsync(CancellationToken.None));

        await cancellation.CancelAsync();
        _time.Advance(Patience);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled.Soon());
        Assert.False((await Assert.ThrowsAsync<HotStuffClientException>(() => late.Soon())).MayHaveRun);
        Assert.Equal(ReadWindow.MinOfOrderedReads, _sent.Count);
    }

    [Fact]
    public async Task A_read_waits_beyond_its_patience_while_earlier_ones_are_being_answered() =>
        Assert.Equal(12, (await BlocksOfAsync(reads: 12, milliseconds: 5000)).Sum());

    [Theory]
    [InlineData("read", ReadWindow.MinOfQueries)]
    [InlineData("query", ReadWindow.MinOfQueries)]
    [InlineData("receipt", ReadWindow.MinOfOrderedReads)]
    public async Task A_typed_client_sends_only_the_first_reads_of_a_burst_at_once(string kind, int expected)
    {
        var (replicas, look) = (new Busy(), new Old.Look("tea"));
        var shop = new TypedClient(replicas);
        using var cancellation = new CancellationTokenSource();

        var reads = Enumerable.Range(0, 100).Select(_ => kind switch
        {
            "read" => shop.ReadAsync(look, cancellation.Token),
            "query" => shop.QueryAsync(look, cancellation.Token),
            _ => (Task)shop.ReadWithReceiptAsync(look, cancellation.Token),
        }).ToList();

        await Eventually.Holds(() => replicas.Requests >= expected, "the first reads");
        Assert.Equal(expected, replicas.Requests);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(reads).Soon());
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

    /// <summary>Answers no read.</summary>
    private sealed class Busy() : Switchable(new InMemoryClient(new Old.Shop())), IHotStuffClient
    {
        private int _requests;

        public int Requests => Volatile.Read(ref _requests);

        Task<QueryResult?> IHotStuffClient.TryQueryLatestAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken) =>
            HoldAsync<QueryResult?>(cancellationToken);

        Task<QueryResult> IHotStuffClient.QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken) =>
            HoldAsync<QueryResult>(cancellationToken);

        Task<ProvenCommand> IHotStuffClient.SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            HoldAsync<ProvenCommand>(cancellationToken);

        private Task<T> HoldAsync<T>(CancellationToken cancellation)
        {
            Interlocked.Increment(ref _requests);
            return new TaskCompletionSource<T>().Task.WaitAsync(cancellation);
        }
    }
}

using System.Collections.Concurrent;

namespace HotStuff.Typed.Tests;

/// <summary>Reads in flight delay commands: queries those of their own client, and ordered reads those of all members.</summary>
[Trait("Run", "long")]
public sealed class ReadWindowTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<TaskCompletionSource<int>> _sent = [];
    private readonly ReadWindow _reads;

    public ReadWindowTests() =>
        _reads = new ReadWindow(ReadWindow.MinOfOrderedReads, ReadWindow.MaxOfOrderedReads, _time, HostRuntime.Default);

    [Fact]
    [Trait("Run", "long")]
    public async Task Slow_reads_stay_few_in_each_block_even_after_cheap_ones_have_filled_large_blocks()
    {
        var cheap = await BlocksOfAsync(reads: 500, milliseconds: 0.01);
        _time.Advance(TimeSpan.FromSeconds(1));
        var slow = await BlocksOfAsync(reads: 500, milliseconds: 25);

        Assert.Equal(ReadWindow.MaxOfOrderedReads, cheap[3]);
        Assert.InRange(slow.Max(), 2, 8);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Slow_reads_right_after_cheap_ones_of_their_type_delay_a_command_by_less_than_half_a_second()
    {
        await BlocksOfAsync(reads: 1000, milliseconds: 0.01);
        var slow = await BlocksOfAsync(reads: 500, milliseconds: 25);

        Assert.InRange(slow.Max() * 25, 0, 499);
    }

    [Fact]
    public async Task A_read_that_is_already_canceled_is_never_sent_and_takes_no_slot()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ReadAsync(new CancellationToken(canceled: true)).Soon());

        Assert.Empty(_sent);
        Assert.Equal(0, _reads.InFlight);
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

        var reads = Enumerable.Range(0, 100).Select(_ => ReadAsync(shop, kind, look, cancellation.Token)).ToList();

        await Eventually.Holds(() => replicas.Requests >= expected, "the first reads");
        Assert.Equal(expected, replicas.Requests);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(reads).Soon());
    }

    [Theory]
    [InlineData("read", ReadWindow.MinOfQueries)]
    [InlineData("query", ReadWindow.MinOfQueries)]
    [InlineData("receipt", ReadWindow.MinOfOrderedReads)]
    public async Task A_read_does_not_wait_behind_those_of_another_type(string kind, int window)
    {
        var replicas = new Busy();
        var shop = new TypedClient(replicas);
        var slow = Enumerable.Range(0, 100).Select(_ => ReadAsync(shop, kind, new Old.Look("tea"), CancellationToken.None)).ToList();

        var other = ReadAsync(shop, kind, new CountPages(), CancellationToken.None);

        await Eventually.Holds(() => replicas.Requests == window + 1, "the read of the other type");
        replicas.Fail(request: window);
        await Assert.ThrowsAsync<NotSupportedException>(() => other.Soon());
        Assert.DoesNotContain(slow, read => read.IsCompleted);
    }

    [Theory]
    [InlineData("read", ReadWindow.MinOfQueries)]
    [InlineData("query", ReadWindow.MinOfQueries)]
    [InlineData("receipt", ReadWindow.MinOfOrderedReads)]
    public async Task A_canceled_read_keeps_its_slot_while_the_replicas_hold_it(string kind, int window)
    {
        var (replicas, look) = (new Busy(), new Old.Look("tea"));
        var shop = new TypedClient(replicas);
        using var cancellation = new CancellationTokenSource();
        var abandoned = Enumerable.Range(0, window).Select(_ => ReadAsync(shop, kind, look, cancellation.Token)).ToList();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(abandoned).Soon());

        _ = ReadAsync(shop, kind, look, CancellationToken.None);

        Assert.Equal(window, replicas.Requests);
        replicas.Fail(request: 0);
        await Eventually.Holds(() => replicas.Requests == window + 1, "the next read");
    }

    [Fact]
    public async Task A_read_with_a_number_does_not_fetch_the_parts_of_the_last_change()
    {
        await using var chain = new InMemoryClient(new Library());
        var replicas = new Switchable(chain);
        var library = new TypedClient(replicas);
        await library.SendAsync(new AddPages(30, Length: 100_000));

        var (pages, lastChange) = await library.ReadWithNumberAsync(new CountPages());

        Assert.Equal((30, 1), (pages, replicas.Pages));
        Assert.Equal((await library.ChangesAsync().FirstAsync()).Position, lastChange);
    }

    private static Task ReadAsync<T>(TypedClient client, string kind, IQuery<T> query, CancellationToken cancellation) => kind switch
    {
        "read" => client.ReadAsync(query, cancellation),
        "query" => client.QueryAsync(query, cancellation),
        _ => client.ReadWithReceiptAsync(query, cancellation),
    };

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

    public sealed record AddPages(int Count, int Length) : ICommand;

    public sealed record CountPages : IQuery<int>;

    private sealed class Library : TypedStateMachine
    {
        private readonly Table<int, string> _pages = new("pages");

        public void Apply(AddPages add)
        {
            foreach (var number in Enumerable.Range(0, add.Count))
                _pages[number] = new string('a', add.Length);
        }

        public int Query(CountPages _) => _pages.Count;
    }

    /// <summary>Answers no read.</summary>
    private sealed class Busy() : Switchable(new InMemoryClient(new Old.Shop())), IHotStuffClient
    {
        private readonly ConcurrentQueue<Action> _failures = [];

        public int Requests => _failures.Count;

        public void Fail(int request) => _failures.ElementAt(request)();

        Task<QueryResult?> IHotStuffClient.TryQueryLatestAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken) =>
            HoldAsync<QueryResult?>(cancellationToken);

        Task<QueryResult> IHotStuffClient.QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken) =>
            HoldAsync<QueryResult>(cancellationToken);

        Task<ProvenCommand> IHotStuffClient.SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            HoldAsync<ProvenCommand>(cancellationToken);

        private Task<T> HoldAsync<T>(CancellationToken cancellation)
        {
            var response = new TaskCompletionSource<T>();
            _failures.Enqueue(() => response.SetException(new NotSupportedException()));
            return response.Task.WaitAsync(cancellation);
        }
    }
}

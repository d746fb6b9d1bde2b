using System.Buffers;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class KeyValueWatchTests
{
    [Fact]
    public async Task A_watch_resumes_in_the_middle_of_a_block()
    {
        await using var client = new InMemoryClient(new Chain());
        await client.SubmitAsync("a1 b a2 a3"u8.ToArray());
        var second = (await NextAsync(Watch(client, "0")))[1];
        var position = new WatchPosition(second.Place, second.History).ToString();

        Assert.Matches(@"^1\.2-[0-9a-f]{16}$", position);
        Assert.Equal("a3"u8.ToArray(), Assert.Single(await NextAsync(Watch(client, position))).Key);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task A_position_of_another_history_is_rejected_also_when_the_chain_has_passed_it(int blocks)
    {
        await using var lost = await ChainOfAsync(new Chain(), 5);
        await using var restored = await ChainOfAsync(new Chain { Fork = 1 }, blocks);
        var last = (await NextAsync(Watch(lost, "4")))[0];

        await Assert.ThrowsAsync<OtherHistoryException>(() => NextAsync(Watch(restored, new WatchPosition(last.Place, last.History).ToString())));
    }

    [Theory]
    [InlineData("2")]
    [InlineData("2.0")]
    public async Task A_position_without_a_history_is_accepted_only_on_a_chain_that_was_never_salvaged(string after)
    {
        await using var chain = await ChainOfAsync(new Chain(), 3);
        var client = new Salvageable(chain);
        Assert.Equal(3, Assert.Single(await NextAsync(Watch(client, after))).Place.Height);
        var early = Watch(client, after);

        client.History = 1;

        await Assert.ThrowsAsync<OtherHistoryException>(() => NextAsync(early));
        await Assert.ThrowsAsync<OtherHistoryException>(() => NextAsync(Watch(client, after)));
    }

    [Fact]
    public async Task A_salvaged_chain_is_watched_from_its_start_from_a_position_and_from_a_current_height_until_the_next_salvage()
    {
        await using var chain = await ChainOfAsync(new Chain(), 3);
        var client = new Salvageable(chain) { History = 1 };

        var first = (await NextAsync(Watch(client, "0")))[0];
        Assert.Equal(2, (await NextAsync(Watch(client, new WatchPosition(first.Place, first.History).ToString())))[0].Place.Height);
        Assert.Equal(3, (await NextAsync(new KeyValueWatch(client, [], new Height(2))))[0].Place.Height);

        var paused = new KeyValueWatch(client, [], new Height(2));
        client.History = 2;
        await Assert.ThrowsAsync<OtherHistoryException>(() => NextAsync(paused));
    }

    [Fact]
    public async Task A_running_watch_that_has_seen_no_change_notices_another_history()
    {
        var chain = new Chain();
        await using var client = await ChainOfAsync(chain, 3);
        var watch = Watch(client, "3");
        await watch.NextAsync(CancellationToken.None).Soon();
        await watch.NextAsync(CancellationToken.None).Soon();

        chain.Store = new KeyValueStore();
        await client.SubmitAsync("a"u8.ToArray());

        await Assert.ThrowsAsync<OtherHistoryException>(() => NextAsync(watch));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_watch_beyond_the_chain_height_fails_at_the_first_completed_check(bool inStatus)
    {
        await using var client = await ChainOfAsync(new Chain(), 3);
        var watch = new KeyValueWatch(new FirstCheckTimesOut(client, inStatus), [], new Height(1000));
        await watch.NextAsync(CancellationToken.None).Soon();

        await Assert.ThrowsAsync<OtherHistoryException>(() => watch.NextAsync(CancellationToken.None).Soon());
    }

    [Fact]
    public async Task A_position_is_accepted_by_replicas_that_restarted_from_a_snapshot_of_its_block()
    {
        var chain = new Chain();
        await using var client = await ChainOfAsync(chain, 1);
        var last = (await NextAsync(Watch(client, "0")))[0];

        ((IStoredMachine)chain.Store).OnRestored(new Height(1));
        await client.SubmitAsync("a2"u8.ToArray());

        var watch = new KeyValueWatch(client, [], new WatchPosition(ChangePlace.EndOf(new Height(1)), last.History));
        Assert.Equal(2, Assert.Single(await NextAsync(watch)).Place.Height);
    }

    [Theory]
    [InlineData("")]
    [InlineData("-1")]
    [InlineData("1.")]
    [InlineData("1.2.3")]
    [InlineData("1-0123456789abcdef")]
    [InlineData("1.2-0123")]
    [InlineData("1.99999999999")]
    public void A_malformed_position_is_rejected(string text) => Assert.Null(WatchPosition.TryParse(text));

    private static KeyValueWatch Watch(IHotStuffClient client, string after) => new(client, [(byte)'a'], WatchPosition.TryParse(after)!.Value);

    private static async Task<InMemoryClient> ChainOfAsync(Chain chain, int blocks)
    {
        var client = new InMemoryClient(chain);
        for (var block = 0; block < blocks; block++)
            await client.SubmitAsync("a"u8.ToArray());
        return client;
    }

    private static async Task<IReadOnlyList<KeyValueChange>> NextAsync(KeyValueWatch watch)
    {
        using var bound = new CancellationTokenSource(Eventually.Deadline);
        while (true)
        {
            if (await watch.NextAsync(bound.Token) is [_, ..] changes)
                return changes;
        }
    }

    private sealed class FirstCheckTimesOut(IHotStuffClient client, bool inStatus) : Salvageable(client)
    {
        private int _reads;

        public override Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            _reads++ == 0 && !inStatus
                ? throw new HotStuffClientException(ClientFailure.TimedOut, "an outage")
                : base.ReadAsync(command, cancellationToken);

        public override Task<IReadOnlyList<NodeStatus?>> StatusAsync(
            bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
            _reads == 1 ? Task.FromResult<IReadOnlyList<NodeStatus?>>([null]) : base.StatusAsync(includeDigest, timeout, cancellationToken);
    }

    private class Salvageable(IHotStuffClient client) : IHotStuffClient
    {
        public long History { get; set; }

        public ClientStatistics Statistics => client.Statistics;

        public virtual Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            client.ReadAsync(command, cancellationToken);

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
            client.QueryAsync(query, cancellationToken);

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) =>
            client.QueryAsync(query, atLeast, cancellationToken);

        public virtual Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
            client.StatusAsync(includeDigest, timeout, cancellationToken);

        public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask SubmitManyAsync(
            ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    /// <summary>A key-value store that executes a list of keys as one block of puts.</summary>
    private sealed class Chain : IStateMachine
    {
        public KeyValueStore Store { get; set; } = new();

        public byte Fork { get; init; }

        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
        {
            if (command[0] == (byte)KeyValueOperation.Scan)
                return;
            var block = new BlockId(Digest.Of([Fork, (byte)context.Height.Number]));
            foreach (var (position, key) in Encoding.UTF8.GetString(command).Split(' ').Index())
                ((IStateMachine)Store).Apply(context with { Block = block, Position = position }, KeyValueCommand.Put(Encoding.UTF8.GetBytes(key), []), result);
        }

        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Store.Query(query, result);

        public void Snapshot(IBufferWriter<byte> destination) => Store.Snapshot(destination);

        public void Restore(ReadOnlySpan<byte> snapshot) => Store.Restore(snapshot);
    }
}

using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

public sealed class ClientTests
{
    private readonly InMemoryClient _chain = new(new Old.Shop());

    [Fact]
    public async Task A_command_that_timed_out_is_repeated_and_runs_once()
    {
        var shop = new TypedClient(new Unreliable(_chain, ClientFailure.TimedOut, ClientFailure.SessionExpired));

        Assert.Equal(1, (await shop.SendAsync(new Old.Stock("tea", 1))).Count);
        Assert.Equal(3, _chain.Statistics.BatchesSent);
    }

    [Theory]
    [InlineData(ClientFailure.TimedOut, true)]
    [InlineData(ClientFailure.NoQuorumReachable, false)]
    public async Task A_failure_says_whether_any_attempt_may_have_run(ClientFailure first, bool mayHaveRun)
    {
        var shop = new TypedClient(new Unreliable(_chain, first, ClientFailure.Denied));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => shop.SendAsync(new Old.Stock("tea", 1)));

        Assert.Equal((ClientFailure.Denied, mayHaveRun), (failure.Reason, failure.MayHaveRun));
    }

    [Fact]
    public async Task Changes_come_in_order_and_as_they_happen()
    {
        var shop = new TypedClient(_chain);
        await shop.SendAsync(new Old.Stock("tea", 1));
        await shop.ReadAsync(new Old.Look("tea"));
        var hold = await shop.SendAsync(new Old.Hold("tea", 100));
        var following = shop.ChangesAsync(after: 1).Take(2).ToListAsync();

        await shop.SendAsync(new Old.Release(hold));

        var changes = await following.Soon();
        Assert.Equal([(2, 3, "Hold"), (3, 4, "Release")], changes.Select(change => (change.Number, change.Height.Number, change.Name)));
        Assert.True(changes[0].Is<Old.Hold, Guid>(out var command, out var answer));
        Assert.Equal((new Old.Hold("tea", 100), hold), (command, answer));
        Assert.False(changes[0].Is<Old.Release>(out _));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_reader_that_is_too_far_behind_learns_it_and_continues_from_a_read()
    {
        var client = new OneTable<int, int>(rows => new string('a', (rows[1] = 1) * 1_000_000)).Connect();
        for (var i = 0; i < 70; i++)
            await client.SendAsync(new Do());

        await Assert.ThrowsAsync<ChangesGoneException>(() => client.ChangesAsync(after: 2).FirstAsync().Soon());
        Assert.Equal(Enumerable.Range(4, 67), await client.ChangesAsync(after: 3).Take(67).Select(one => (int)one.Number).ToListAsync().Soon());
    }

    [Fact]
    public async Task A_liar_that_reports_low_heights_cannot_delay_a_subscriber()
    {
        var liar = new Unreliable(_chain);
        for (var i = 0; i < 1000; i++)
            await new TypedClient(_chain).TickAsync();
        await new TypedClient(_chain).SendAsync(new Old.Stock("tea", 1));

        await new TypedClient(liar).ChangesAsync().FirstAsync().Soon();

        Assert.InRange(liar.Queries, 1, 40);
    }

    /// <summary>Fails the first commands, after they ran if the reason allows that. Queries get the lowest allowed height.</summary>
    internal sealed class Unreliable(IHotStuffClient chain, params ClientFailure[] failures) : IHotStuffClient
    {
        private int _commands;

        public int Queries { get; private set; }

        public ClientStatistics Statistics => chain.Statistics;

        public async ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
        {
            var failure = _commands < failures.Length ? new HotStuffClientException(failures[_commands++], "lost") : null;
            var result = failure is { MayHaveRun: false } ? default : await chain.SubmitAsync(command, cancellationToken);
            return failure is null ? result : throw failure;
        }

        public async Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default)
        {
            Queries++;
            return await chain.QueryAsync(query, atLeast, cancellationToken) with { Height = atLeast };
        }

        public Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
            chain.StatusAsync(includeDigest, timeout, cancellationToken);

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask SubmitManyAsync(
            ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask DisposeAsync() => chain.DisposeAsync();
    }
}

using System.Buffers;
using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>The in-memory client behaves like a client of a real chain.</summary>
[Trait("Run", "long")]
public sealed class InMemoryClientTests
{
    [Fact]
    public async Task Commands_have_the_results_of_the_state_machine_and_queries_see_them()
    {
        await using var client = new InMemoryClient(new KeyValueStore());

        var put = await client.SubmitAsync(KeyValueCommand.Put([1], [2]));
        var read = await client.ReadAsync(KeyValueCommand.Get([1]));
        var query = await client.QueryAsync(KeyValueCommand.Get([1]), new Height(1));

        Assert.Equal((1, CommandStatus.Executed), (put.Sequence, put.Status));
        Assert.Equal([2], KeyValueResult.TryRead(read.Result)!.Value.ToArray());
        Assert.Equal(read.Result.ToArray(), query.Result.ToArray());
        Assert.Equal(new Height(2), query.Height);
        Assert.Equal(2, Assert.Single(await client.StatusAsync(includeDigest: true, TimeSpan.Zero))!.CommandsExecuted);
    }

    [Fact]
    public async Task Commands_get_a_monotonic_time_and_their_own_random_bytes()
    {
        var told = new List<CommandContext>();
        var clock = new ManualTime();
        clock.Advance(TimeSpan.FromHours(1));
        await using var client = new InMemoryClient(new Machine((_, _) => { }, told.Add), clock: clock);

        await client.SubmitAsync(new byte[1]);
        clock.Advance(TimeSpan.FromHours(-1));
        await client.SubmitAsync(new byte[1]);

        Assert.Equal([1L, 2L], told.Select(context => context.Height.Number));
        Assert.All(told, context => Assert.Equal(DateTimeOffset.UnixEpoch.AddHours(1), context.Time));
        Assert.NotEqual(told[0].Block, told[1].Block);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public async Task Commands_run_in_the_typed_format_of_the_limits(int format)
    {
        var told = new List<CommandContext>();
        await using var client = new InMemoryClient(new Machine((_, _) => { }, told.Add), new() { TypedFormat = format });

        await client.SubmitAsync(new byte[1]);

        Assert.Equal((format, format), (client.TypedFormat, Assert.Single(told).TypedFormat));
    }

    [Fact]
    public async Task A_command_that_is_too_long_is_refused_and_not_executed()
    {
        await using var client = new InMemoryClient(new KeyValueStore(), ChainOptions.Default.Limits with { MaxCommandBytes = 10 });
        var sink = new Sink();
        ReadOnlyMemory<byte>[] commands = [new byte[1], new byte[11]];

        await FailsAsync(ClientFailure.CommandTooLarge, () => client.SubmitAsync(new byte[11]).AsTask());
        await FailsAsync(ClientFailure.CommandTooLarge, () => client.SubmitManyAsync(commands, sink).AsTask());

        Assert.Equal(0, client.Statistics.BatchesSent);
        Assert.Empty(sink.Outcomes);
    }

    [Fact]
    public async Task A_result_that_is_too_long_is_forgotten()
    {
        await using var client = new InMemoryClient(new Machine((_, result) => result.Write(new byte[9 * 1024 * 1024])));

        Assert.Equal(CommandStatus.ResultForgotten, (await client.SubmitAsync(new byte[1])).Status);
        await FailsAsync(ClientFailure.ResultForgotten, () => client.ReadAsync(new byte[1]));
    }

    [Fact]
    public async Task A_state_machine_exception_propagates_from_a_command_and_fails_a_query()
    {
        await using var client = new InMemoryClient(new Machine((_, _) => throw new NotSupportedException("no")));

        await Assert.ThrowsAsync<NotSupportedException>(() => client.SubmitAsync(new byte[1]).AsTask());
        var failure = await FailsAsync(ClientFailure.QueryFailed, () => client.QueryAsync(new byte[1]));
        Assert.IsType<NotSupportedException>(failure.InnerException);
    }

    [Fact]
    public async Task A_sink_may_submit_the_next_command_each_time()
    {
        await using var client = new InMemoryClient(new KeyValueStore());
        var loop = new Loop(client, 10_000);

        await client.SubmitManyAsync(new ReadOnlyMemory<byte>[] { KeyValueCommand.Noop([]) }, loop, tag: 7);

        Assert.Equal(7, await loop.Done.Soon());
    }

    [Fact]
    public async Task Nothing_is_executed_after_the_client_is_disposed()
    {
        var client = new InMemoryClient(new KeyValueStore());
        await client.DisposeAsync();

        await FailsAsync(ClientFailure.Closed, () => client.SubmitAsync(KeyValueCommand.Noop([])).AsTask());
        await FailsAsync(ClientFailure.Closed, () => client.QueryAsync(KeyValueCommand.Get([1])));
    }

    [Fact]
    public async Task A_query_for_an_unreachable_height_fails_without_waiting()
    {
        await using var client = new InMemoryClient(new KeyValueStore());

        await FailsAsync(ClientFailure.TimedOut, () => client.QueryAsync(KeyValueCommand.Get([1]), new Height(1)));
    }

    private static async Task<HotStuffClientException> FailsAsync(ClientFailure reason, Func<Task> call)
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(call);
        Assert.Equal(reason, failure.Reason);
        return failure;
    }

    private sealed class Loop(InMemoryClient client, int commands) : IResultSink
    {
        private readonly TaskCompletionSource<long> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _left = commands;

        public Task<long> Done => _done.Task;

        public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
        {
            if (--_left == 0)
                _done.SetResult(outcomes[0].Tag);
            else
                _ = client.SubmitManyAsync(new ReadOnlyMemory<byte>[] { KeyValueCommand.Noop([]) }, this, outcomes[0].Tag).AsTask();
        }
    }

    private sealed class Machine(Action<byte[], IBufferWriter<byte>> apply, Action<CommandContext>? told = null) : IStateMachine
    {
        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result)
        {
            told?.Invoke(context);
            apply(command.ToArray(), result);
        }

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => apply(query.ToArray(), result);

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }

        public Digest Digest() => default;
    }
}

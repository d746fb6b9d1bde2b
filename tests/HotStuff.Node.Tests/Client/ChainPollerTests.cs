using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>The reader behind change feeds.</summary>
public sealed class ChainPollerTests
{
    private static readonly Height Tip = new(10_000);

    [Fact]
    public async Task A_liar_that_reports_low_heights_cannot_hold_back_a_distant_reader()
    {
        var poller = new ChainPoller(new LowHeights(timeout => Task.FromResult(timeout >= TimeSpan.FromMilliseconds(600))));

        await StepAsync(poller, steps: 40);

        Assert.InRange(poller.UpTo.Number, Tip.Number, Tip.Number + 40);
    }

    [Fact]
    public async Task A_reader_does_not_wait_for_a_replica_that_withholds_its_status()
    {
        var timedOut = new TaskCompletionSource<bool>();
        var poller = new ChainPoller(new LowHeights(_ => timedOut.Task));

        var steps = StepAsync(poller, steps: 100);
        Assert.True(steps.IsCompletedSuccessfully);
        timedOut.SetResult(true);
        await Eventually.Holds(async () =>
        {
            await StepAsync(poller, steps: 1);
            return poller.UpTo.Number >= Tip.Number;
        });

        Assert.Equal(Tip, poller.UpTo);
    }

    private static async Task StepAsync(ChainPoller poller, int steps)
    {
        for (var step = 0; step < steps; step++)
            await poller.NextAsync(_ => [], hasMore: false, CancellationToken.None);
    }

    /// <summary>Answers each query at once with the lowest allowed height.</summary>
    /// <param name="answersWithin">Completes when a status request with that timeout ends, and says whether the replicas answered.</param>
    private sealed class LowHeights(Func<TimeSpan, Task<bool>> answersWithin) : IHotStuffClient
    {
        public ClientStatistics Statistics => throw new NotSupportedException();

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) =>
            Task.FromResult(new QueryResult(default, atLeast));

        public async Task<IReadOnlyList<NodeStatus?>> StatusAsync(
            bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default)
        {
            var status = await answersWithin(timeout)
                ? new NodeStatus { Replica = default, View = default, Leader = default, Committed = Tip, Executed = Tip }
                : null;
            return [status, status, status, null];
        }

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask SubmitManyAsync(
            ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}

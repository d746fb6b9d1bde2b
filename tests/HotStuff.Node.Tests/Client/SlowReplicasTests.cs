using HotStuff.Client.Tests.Support;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

public sealed class SlowReplicasTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(5, 1, new[] { 5 })]
    [InlineData(5, 2, new[] { 5, 10 })]
    [InlineData(5, 9, new[] { 5, 10, 20 })]
    [InlineData(11, 9, new[] { 5, 10 })]
    [InlineData(0, 9, new[] { 5 })]
    public async Task The_timeout_doubles_for_a_while_unless_enough_replicas_respond_or_none_is_silent(int seconds, int needed, int[] expected)
    {
        List<int> timeouts = [];

        await SlowReplicas.AskAsync(_time, Timeout, AskAsync, attempts => attempts == needed);

        Assert.Equal(expected, timeouts);

        Task<int> AskAsync(TimeSpan timeout)
        {
            timeouts.Add(timeout.Seconds);
            _time.Advance(TimeSpan.FromSeconds(seconds));
            return Task.FromResult(timeouts.Count);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_operator_gets_the_status_of_replicas_that_miss_the_first_timeout(bool isOperator)
    {
        await using var cluster = await FakeCluster.StartAsync(size: 1);
        var requests = 0;
        cluster[0].OnStatusAsked = () => cluster[0].SaysStatus = Interlocked.Increment(ref requests) > 1;

        var asking = HotStuffClient.AskStatusAsync(OptionsFor(cluster, isOperator), includeDigest: false, Timeout);
        await MissTimeoutAsync(asking, () => Volatile.Read(ref requests) > 0);

        Assert.Equal(isOperator, (await asking).WhyUnconfirmed is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_operator_gets_a_response_to_a_draft_from_replicas_that_miss_the_first_timeout(bool isOperator)
    {
        await using var cluster = await FakeCluster.StartAsync(size: 1);
        var (requests, over) = (0, new TaskCompletionSource());
        cluster[0].OnProposed = _ =>
        {
            if (Interlocked.Increment(ref requests) == 1)
                over.Task.Wait(Eventually.Deadline);
            return null;
        };
        var next = NextEpoch.Draft(EpochConfiguration.Of(cluster.Genesis), stateMachineVersion: 2)
            .Approve(cluster.SignerOf(cluster.Genesis.Validators[0]));

        var asking = HotStuffClient.ProposeEpochAsync(OptionsFor(cluster, isOperator), next, Timeout);
        await MissTimeoutAsync(asking, () => Volatile.Read(ref requests) > 0);
        over.SetResult();

        Assert.Equal(isOperator, Assert.Single(await asking).IsReached);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Waiting_is_futile_once_more_than_f_replicas_refuse_connections(int down, bool isFutile)
    {
        await using var cluster = await FakeCluster.StartAsync();
        foreach (var replica in cluster.Replicas.Take(down))
            await replica.DisposeAsync();

        var status = await HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = cluster.Genesis }, includeDigest: false, Eventually.Deadline);

        Assert.Equal(isFutile, status.IsQuorumAbsent);
        Assert.False(status.NeedsMoreTime);
    }

    private ClientOptions OptionsFor(FakeCluster cluster, bool isOperator) =>
        new() { Genesis = cluster.Genesis, TimeProvider = _time, WaitsForSlowQuorum = isOperator };

    private async Task MissTimeoutAsync(Task asking, Func<bool> hasArrived)
    {
        await StepUntilAsync(hasArrived);
        _time.Advance(Timeout);
        await StepUntilAsync(() => asking.IsCompleted);
    }

    private Task StepUntilAsync(Func<bool> condition) => Eventually.Holds(() =>
    {
        _time.Advance(TimeSpan.FromMilliseconds(5));
        return condition();
    });
}

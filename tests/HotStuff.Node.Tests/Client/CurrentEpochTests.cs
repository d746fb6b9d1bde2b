using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Status requests when replicas claim a later epoch, and its proof is late.</summary>
[Trait("Run", "long")]
public sealed class CurrentEpochTests
{
    // Polling advances the clock by this step, which cannot add up to half of the timeout.
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Timeout = Eventually.Deadline;

    private readonly ManualTime _time = new();
    private int _proofRequests;

    [Fact]
    public async Task A_proof_that_arrives_after_the_status_request_is_waited_for()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var proof = await ClaimNextEpochAsync(cluster, 0, 1, 2);
        cluster[3].OnStatusAsked = () => proof.TrySetResult();

        var asking = HotStuffClient.AskStatusAsync(OptionsFor(cluster), includeDigest: false, Timeout);
        await Eventually.Holds(() => cluster[3].Listener.BytesSent > 0, "the welcome");
        await StepUntilAsync(() => Volatile.Read(ref _proofRequests) >= 3);
        _time.Advance(Timeout / 2);
        await StepUntilAsync(() => asking.IsCompleted);

        var status = await asking;
        Assert.Equal(1, status.Configuration.Epoch.Number);
        Assert.Null(status.WhyOutdated);
        Assert.All(status.Replicas, Assert.NotNull);
    }

    [Theory]
    [InlineData(new[] { 0, 1 }, new int[0], true)]
    [InlineData(new[] { 0 }, new[] { 1, 2, 3 }, true)]
    [InlineData(new[] { 0 }, new int[0], false)]
    [InlineData(new[] { 0 }, new[] { 3 }, false)]
    [InlineData(new[] { 0 }, new[] { 2, 3 }, true)]
    public async Task Without_a_proof_the_status_is_outdated_unless_only_liars_may_claim_it_and_an_honest_replica_contradicts_them(
        int[] claiming, int[] down, bool isOutdated)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var proof = await ClaimNextEpochAsync(cluster, claiming);
        foreach (var replica in down)
            await cluster[replica].DisposeAsync();

        await using var connection = new ClusterConnection(OptionsFor(cluster));
        await Eventually.Holds(() => connection.Links.Up == 4 - down.Length, "the connections");
        var latest = connection.Links.Latest;
        var why = connection.WhyOutdated(latest);
        proof.SetResult();

        Assert.Equal(0, latest.Epoch.Number);
        Assert.Equal(isOutdated, why is not null);
    }

    private ClientOptions OptionsFor(FakeCluster cluster) => new() { Genesis = cluster.Genesis, TimeProvider = _time };

    private Task StepUntilAsync(Func<bool> condition) => Eventually.Holds(() =>
    {
        _time.Advance(Step);
        return condition();
    });

    /// <summary>The replicas enter epoch 1, and withhold its proof until the result is set.</summary>
    private async Task<TaskCompletionSource> ClaimNextEpochAsync(FakeCluster cluster, params int[] replicas)
    {
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]);
        var proof = new TaskCompletionSource();
        foreach (var replica in replicas)
        {
            cluster[replica].Enter(next);
            cluster[replica].Shown = () =>
            {
                Interlocked.Increment(ref _proofRequests);
                proof.Task.Wait(Eventually.Deadline);
                return next;
            };
        }

        return proof;
    }
}

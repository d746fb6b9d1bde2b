using HotStuff.Client.Tests.Support;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Status requests when replicas claim a later epoch, and its proof is late.</summary>
public sealed class CurrentEpochTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    [Fact]
    public async Task A_proof_that_arrives_after_the_status_request_is_waited_for()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var proof = await ClaimNextEpochAsync(cluster, 0, 1, 2);
        cluster[3].OnStatusAsked = () => proof.TrySetResult();

        var status = await AskAsync(cluster);

        Assert.Equal(1, status.Configuration.Epoch.Number);
        Assert.Null(status.WhyOutdated);
        Assert.All(status.Replicas, Assert.NotNull);
    }

    [Theory]
    [InlineData(new[] { 0, 1 }, new int[0], true)]
    [InlineData(new[] { 0 }, new[] { 1, 2, 3 }, true)]
    [InlineData(new[] { 0 }, new int[0], false)]
    [InlineData(new[] { 0 }, new[] { 2, 3 }, false)]
    public async Task Without_a_proof_the_status_is_outdated_unless_a_single_liar_could_contradict_the_others(
        int[] claiming, int[] down, bool isOutdated)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var proof = await ClaimNextEpochAsync(cluster, claiming);
        foreach (var replica in down)
            await cluster[replica].DisposeAsync();

        var status = await AskAsync(cluster);
        proof.SetResult();

        Assert.Equal(0, status.Configuration.Epoch.Number);
        Assert.Equal(isOutdated, status.WhyOutdated is not null);
    }

    private static Task<ChainStatus> AskAsync(FakeCluster cluster) =>
        HotStuffClient.AskStatusAsync(new ClientOptions { Genesis = cluster.Genesis }, includeDigest: false, Timeout).Soon();

    /// <summary>The replicas enter epoch 1, and withhold its proof until the result is set.</summary>
    private static async Task<TaskCompletionSource> ClaimNextEpochAsync(FakeCluster cluster, params int[] replicas)
    {
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]);
        var proof = new TaskCompletionSource();
        foreach (var replica in replicas)
        {
            cluster[replica].Enter(next);
            cluster[replica].Shown = () =>
            {
                proof.Task.Wait(Eventually.Deadline);
                return next;
            };
        }

        return proof;
    }
}

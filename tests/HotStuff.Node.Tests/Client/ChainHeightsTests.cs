using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>The client's estimate of the chain's height.</summary>
public sealed class ChainHeightsTests
{
    private static readonly Committee First = new(default, Epoch.Genesis, 4);

    private readonly ChainHeights _heights = new(First);

    [Fact]
    public void A_height_is_trusted_once_f_plus_1_replicas_report_it()
    {
        State(500);
        Assert.Equal(0, _heights.Known.Number);
        State(500, 90);
        Assert.Equal(90, _heights.Known.Number);
        State(500, 90, 100);
        Assert.Equal(100, _heights.Known.Number);
    }

    [Fact]
    public void After_a_salvage_the_height_goes_down_with_the_chain()
    {
        State(50_000, 50_000, 50_000, 50_000);
        _heights.Enter(new Committee(default, new Epoch(1), 4), new Height(20_000));
        Assert.Equal(20_000, _heights.Known.Number);

        // One may lie, and one may be slow.
        State(1, 20_001);
        Assert.Equal(20_000, _heights.Known.Number);

        // A client counts only the first f+1 replies, so a third replica may never report.
        State(20_002, 20_001);
        Assert.Equal(20_001, _heights.Known.Number);
    }

    [Fact]
    public async Task After_a_salvage_queries_do_not_wait_for_the_lost_height()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Height = new Height(50_000));
        await using var client = await cluster.ConnectToAllAsync();
        await client.SubmitAsync("lost"u8.ToArray()).AsTask().Soon();

        var salvaged = await cluster.NextAsync(cluster[0].Chain, [0, 1, 2, 3]);
        cluster.Replicas.ForEach(replica => replica.Height = new Height(7));
        cluster.Replicas.ForEach(replica => replica.Enter(salvaged));
        await client.SubmitAsync("kept"u8.ToArray()).AsTask().Soon();

        Assert.Equal(new Height(7), (await client.QueryAsync("read"u8.ToArray()).Soon()).Height);
    }

    private void State(params long[] heights)
    {
        for (var replica = 0; replica < heights.Length; replica++)
            _heights.Report(replica, new Height(heights[replica]));
    }
}

using System.Collections.Concurrent;
using HotStuff.Client.Tests.Support;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>The tests on a chain whose clients sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedQueryTests() : QueryTests(isSigned: true)
{
    [Theory]
    [InlineData("lie,no,no,no", "denied: no")]
    [InlineData("a,b,c,d", "denied: the replicas give different reasons")]
    public async Task One_replica_cannot_choose_the_reason_of_a_denial(string reasons, string expected)
    {
        await using var cluster = await FakeCluster.StartAsync();
        foreach (var (index, reason) in reasons.Split(',').Index())
            cluster[index].OnQuery = _ => throw new UnauthorizedAccessException(reason);
        await using var client = await cluster.ConnectToAllAsync();

        Assert.Equal(expected, (await Assert.ThrowsAsync<HotStuffClientException>(() => client.QueryAsync("a"u8.ToArray()).Soon())).Message);
    }
}

/// <summary>The tests on a chain whose clients do not sign, as in data format 1.</summary>
[Trait("Run", "long")]
public sealed class UnsignedQueryTests() : QueryTests(isSigned: false);

public abstract class QueryTests(bool isSigned)
{
    private static readonly byte[] Query = "get a"u8.ToArray();
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_query_is_answered_when_f_plus_1_replicas_agree_at_the_lowest_of_their_heights()
    {
        await using var cluster = await StartAsync();
        cluster[0].OnQuery = _ => (new Height(99), "lie"u8.ToArray());
        cluster[1].OnQuery = _ => (new Height(12), "1"u8.ToArray());
        cluster[2].OnQuery = _ => (new Height(10), "1"u8.ToArray());
        cluster[3].OnQuery = _ => null;
        await using var client = await cluster.ConnectToAllAsync();

        var result = await client.QueryAsync(Query).Soon();

        Assert.Equal("1"u8.ToArray(), result.Result.ToArray());
        Assert.Equal(new Height(10), result.Height);
    }

    [Fact]
    public async Task Replicas_that_differ_for_a_moment_are_asked_again()
    {
        await using var cluster = await StartAsync();
        var asked = new int[4];
        foreach (var replica in cluster.Replicas)
        {
            var index = replica.Replica.Index;
            replica.OnQuery = _ => (new Height(1), new[] { asked[index]++ == 0 ? (byte)index : (byte)50 });
        }

        await using var client = await cluster.ConnectToAllAsync();
        Assert.Equal([50], (await client.QueryAsync(Query).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_slow_query_runs_once_on_each_replica_and_its_late_replies_count()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster, time);
        var (asked, held) = await HoldAsync(cluster, client);

        await PassAsync(client, time, seconds: 25);
        Assert.Equal(4, held.Count);
        foreach (var send in held.Take(2))
            send();

        Assert.Equal(Query, (await asked.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_slow_replica_is_not_asked_again_when_the_others_are_and_its_reply_counts()
    {
        var (time, held, rounds) = (new ManualTime(), new ConcurrentQueue<Action>(), 0);
        await using var cluster = await StartAsync();
        cluster[0].OnQuery = _ => (new Height(1), new[] { (byte)Math.Sign(Interlocked.Increment(ref rounds)) });
        cluster[1].OnQuery = _ => (new Height(1), new byte[] { 2 });
        cluster[2].OnQuery = _ => (new Height(1), new byte[] { 3 });
        cluster[3].OnQuery = _ => (new Height(1), new byte[] { 1 });
        cluster[3].OnAnswer = held.Enqueue;
        await using var client = await ConnectAsync(cluster, time);
        var asked = client.QueryAsync(Query);

        await PassAsync(client, time, seconds: 3);
        await Eventually.Holds(() => rounds > 1, "a second round");
        Assert.Single(held)();

        Assert.Equal([1], (await asked.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task Replicas_that_drop_a_query_do_not_keep_the_others_from_being_asked_again()
    {
        var (time, asked) = (new ManualTime(), new int[2]);
        await using var cluster = await StartAsync();
        cluster[2].OnQuery = cluster[3].OnQuery = _ => null;
        foreach (var (index, replica) in cluster.Replicas.Take(2).Index())
            replica.OnQuery = _ => (new Height(1), new[] { asked[index]++ == 0 ? (byte)index : (byte)50 });
        await using var client = await ConnectAsync(cluster, time);
        var answer = client.QueryAsync(Query);

        await PassAsync(client, time, seconds: 20);

        Assert.Equal([50], (await answer.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_query_does_not_time_out_while_the_queries_ahead_of_it_are_being_answered()
    {
        var (time, held) = (new ManualTime(), new[] { new ConcurrentQueue<Action>(), new ConcurrentQueue<Action>() });
        await using var cluster = await StartAsync();
        cluster[2].OnQuery = cluster[3].OnQuery = _ => null;
        (cluster[0].OnAnswer, cluster[1].OnAnswer) = (held[0].Enqueue, held[1].Enqueue);
        await using var client = await ConnectAsync(cluster, time);
        var asked = Enumerable.Range(0, 4).Select(_ => client.QueryAsync(Query)).ToList();

        foreach (var index in Enumerable.Range(0, 3))
        {
            await PassAsync(client, time, seconds: 20);
            Array.ForEach(held, queue => queue.ElementAt(index)());
            Assert.Equal(Query, (await asked[index].Soon()).Result.ToArray());
        }

        await PassAsync(client, time, seconds: 40);
        Assert.Equal(ClientFailure.TimedOut, (await Assert.ThrowsAsync<HotStuffClientException>(() => asked[3].Soon())).Reason);
    }

    [Fact]
    public async Task A_replica_that_withholds_its_status_does_not_delay_the_search_for_a_recent_height()
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster, new ManualTime());
        cluster[0].SaysStatus = false;

        Assert.Equal(new Height(7), await ChainPoller.RecentHeightAsync(client, CancellationToken.None).Soon());
    }

    [Fact]
    public async Task A_silent_replica_delays_no_round_of_a_query_beyond_ResendAfter()
    {
        var (time, asked) = (new ManualTime(), new int[4]);
        await using var cluster = await StartAsync();
        cluster[3].OnQuery = _ => null;
        foreach (var (index, replica) in cluster.Replicas.Take(3).Index())
            replica.OnQuery = _ => (new Height(1), new[] { ++asked[index] <= 2 ? (byte)index : (byte)50 });
        await using var client = await ConnectAsync(cluster, time);
        var answer = client.QueryAsync(Query);
        time.Advance(ResendAfter);
        await Eventually.Holds(() => asked.Sum() == 6, "a second round");

        time.Advance(ResendAfter);

        Assert.Equal([50], (await answer.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_replica_that_comes_back_gets_a_query_that_waits_for_slow_ones()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster, time);
        var (asked, _) = await HoldAsync(cluster, client);

        cluster.Replicas.ForEach(replica => replica.OnAnswer = send => send());
        cluster.Replicas.ForEach(replica => replica.CloseConnections());
        await Eventually.Holds(() => client.Statistics.Connected == 0, "no connection");
        var steps = 0;
        await Eventually.Holds(() =>
        {
            // The client connects again after a pause.
            time.Advance(steps++ < 150 ? ResendAfter / 100 : TimeSpan.Zero);
            return asked.IsCompleted;
        });

        Assert.Equal(Query, (await asked.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task Replicas_that_never_agree_are_an_explicit_error()
    {
        await using var cluster = await StartAsync();
        foreach (var replica in cluster.Replicas)
            replica.OnQuery = _ => (new Height(1), new[] { (byte)replica.Replica.Index });
        await using var client = await cluster.ConnectToAllAsync(options => options with { OverallTimeout = TimeSpan.FromMilliseconds(100) });

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.QueryAsync(Query).Soon());
        Assert.Equal(ClientFailure.TimedOut, failure.Reason);
    }

    [Fact]
    public async Task A_query_that_is_too_long_is_an_error_at_once()
    {
        await using var cluster = await StartAsync(limits: ChainOptions.Default.Limits with { MaxCommandBytes = 2000 });
        await using var client = await cluster.ConnectToAllAsync();

        Assert.Equal(2000, (await client.QueryAsync(new byte[2000]).Soon()).Result.Length);
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.QueryAsync(new byte[2001]));
        Assert.Equal(ClientFailure.CommandTooLarge, failure.Reason);
    }

    [Fact]
    public async Task Each_replica_reports_its_own_status_and_one_that_is_down_gives_null()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        await cluster[1].DisposeAsync();
        await Eventually.Holds(() => client.Statistics.Connected == 3, "the lost connection");

        var status = await client.StatusAsync(includeDigest: true, Eventually.Deadline).Soon();

        Assert.Equal([0, null, 2, 3], status.Select(words => words?.Replica.Index));
        Assert.Equal(Digest.Of([1]), status[0]!.StateDigest);
        Assert.Equal((new View(11), new Height(7), "test"), (status[0]!.View, status[0]!.Committed, status[0]!.Version));
        Assert.Null((await client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon())[0]!.StateDigest);
    }

    [Fact]
    public async Task The_status_can_be_asked_of_a_single_replica_that_is_up()
    {
        await using var cluster = await StartAsync();
        foreach (var replica in cluster.Replicas.Take(3))
            await replica.DisposeAsync();

        var status = await HotStuffClient.AskStatusAsync(cluster.Genesis, includeDigest: false, TimeSpan.FromSeconds(20)).Soon();

        Assert.Equal([null, null, null, 3], status.Select(words => words?.Replica.Index));
    }

    /// <summary>Advances the time in steps, and lets the requests and replies of each step arrive.</summary>
    internal static async Task PassAsync(HotStuffClient client, ManualTime time, int seconds)
    {
        for (var step = 0; step <= 2 * seconds; step++)
        {
            time.Advance(step == 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(0.5));
            await client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon();
        }
    }

    internal static async Task<HotStuffClient> ConnectAsync(FakeCluster cluster, ManualTime time)
    {
        var client = await cluster.ConnectToAllAsync(
            options => options with { TimeProvider = time, ResendAfter = ResendAfter, OverallTimeout = 30 * ResendAfter });
        // A link counts as connected just before it repeats the waiting queries. Its first response comes after that.
        await client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon();
        return client;
    }

    private static async Task<(Task<QueryResult> Asked, ConcurrentQueue<Action> Held)> HoldAsync(FakeCluster cluster, HotStuffClient client)
    {
        var held = new ConcurrentQueue<Action>();
        cluster.Replicas.ForEach(replica => replica.OnAnswer = held.Enqueue);
        var asked = client.QueryAsync(Query);
        await Eventually.Holds(() => held.Count == 4, "the query at every replica");
        return (asked, held);
    }

    private Task<FakeCluster> StartAsync(
        string chain = "test", ProtocolLimits? limits = null, Func<ClientListenerOptions, ClientListenerOptions>? configure = null) =>
        FakeCluster.StartAsync(chain, limits, configure, isSigned);
}

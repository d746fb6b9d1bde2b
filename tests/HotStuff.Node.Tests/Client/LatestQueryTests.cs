using System.Collections.Concurrent;
using System.Globalization;
using Google.Protobuf;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>Linearizable queries, which need no block.</summary>
[Trait("Run", "long")]
public sealed class LatestQueryTests
{
    private static readonly byte[] Query = "get a"u8.ToArray();

    private readonly PublishedReadIndex _index = new() { Value = new ReadIndex(Epoch.Genesis, new Height(1)) };

    // Each reply is a result and a height. A replica at height 0 is below its read index, and one with "-" is silent.
    [Theory]
    [InlineData("a5 a5 a5 -", "a5")]
    [InlineData("a5 a6 a999 -", "a6")]
    [InlineData("a1 a5 a6 -", "a5")]
    [InlineData("a5 a5 a5 b999", "a5")]
    [InlineData("a5 b6 b6 -", "b6")]
    [InlineData("a5 a5 b6 b6", "b6")]
    [InlineData("a5 a5 b6 c7", null)]
    [InlineData("a5 a999 b6 c7", null)]
    [InlineData("a5 b5 b6 a0", null)]
    [InlineData("a5 a5 a0 a0", null)]
    [InlineData("a0 a0 - -", null)]
    public async Task A_read_needs_f_plus_1_equal_results_and_a_quorum_without_a_later_read_index(string replies, string? accepted)
    {
        await using var cluster = await StartAsync();
        foreach (var (replica, reply) in cluster.Replicas.Zip(replies.Split(' ')))
            replica.OnQuery = _ => reply == "-" ? null : (new Height(long.Parse(reply[1..], CultureInfo.InvariantCulture)), new[] { (byte)reply[0] });
        await using var client = await cluster.ConnectToAllAsync();

        var result = await client.TryQueryLatestAsync(Query).Soon();

        Assert.Equal(accepted, result is var (bytes, height) ? $"{(char)bytes.Span[0]}{height.Number}" : null);
    }

    [Fact]
    public async Task Replicas_in_another_epoch_or_without_a_read_index_confirm_nothing()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();

        _index.Value = new ReadIndex(new Epoch(1), new Height(1));
        Assert.Null(await client.TryQueryLatestAsync(Query).Soon());
        _index.Value = null;
        Assert.Null(await client.TryQueryLatestAsync(Query).Soon());
    }

    [Fact]
    public async Task Answers_to_an_earlier_request_confirm_nothing()
    {
        await using var cluster = await StartAsync();
        ByteString? first = null;
        cluster.Replicas.ForEach(replica => replica.OnDigest = digest => first ??= digest);
        await using var client = await cluster.ConnectToAllAsync();

        Assert.NotNull(await client.TryQueryLatestAsync(Query).Soon());
        Assert.Null(await client.TryQueryLatestAsync(Query).Soon());
    }

    [Fact]
    public async Task Replicas_that_do_not_serve_such_queries_are_not_asked()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.OnQuery = _ => null);
        await using var client = await cluster.ConnectToAllAsync();

        Assert.Null(await client.TryQueryLatestAsync(Query).Soon());
    }

    [Fact]
    public async Task A_queued_read_runs_once_and_is_not_ordered()
    {
        var (time, held) = (new ManualTime(), new ConcurrentQueue<Action>());
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnAnswer = held.Enqueue);
        await using var client = await QueryTests.ConnectAsync(cluster, time);
        var read = client.TryQueryLatestAsync(Query);

        await QueryTests.PassAsync(client, time, seconds: 25);
        Assert.Equal(4, held.Count);
        foreach (var send in held.Take(3))
            send();

        Assert.NotNull(await read.Soon());
    }

    [Fact]
    public async Task A_read_that_is_still_queued_at_the_timeout_fails_instead_of_being_ordered()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnQuery = _ => null);
        await using var client = await QueryTests.ConnectAsync(cluster, time);
        var read = client.TryQueryLatestAsync(Query);

        await QueryTests.PassAsync(client, time, seconds: 35);

        Assert.Equal(ClientFailure.TimedOut, (await Assert.ThrowsAsync<HotStuffClientException>(() => read.Soon())).Reason);
    }

    [Fact]
    public async Task A_replica_that_is_further_back_in_its_queue_is_waited_for_beside_a_silent_one()
    {
        var (time, held) = (new ManualTime(), new ConcurrentQueue<Action>());
        await using var cluster = await StartAsync();
        (cluster[2].OnAnswer, cluster[3].OnQuery) = (held.Enqueue, _ => null);
        await using var client = await QueryTests.ConnectAsync(cluster, time);
        var reads = Enumerable.Range(0, 8).Select(_ => client.TryQueryLatestAsync(Query)).ToList();

        foreach (var (index, read) in reads.Index())
        {
            await QueryTests.PassAsync(client, time, seconds: 2);
            held.ElementAt(index)();
            Assert.NotNull(await read.Soon());
        }
    }

    [Fact]
    public async Task A_silent_replica_briefly_delays_a_read_that_the_others_cannot_confirm()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        (cluster[2].OnQuery, cluster[3].OnQuery) = (query => (Height.Genesis, query), _ => null);
        await using var client = await QueryTests.ConnectAsync(cluster, time);
        var read = client.TryQueryLatestAsync(Query);

        await QueryTests.PassAsync(client, time, seconds: 4);

        Assert.Null(await read.Soon());
    }

    [Fact]
    public async Task Replicas_that_stay_silent_delay_one_read_and_are_not_waited_for_until_they_answer()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster[0].OnQuery = cluster[1].OnQuery = query => query.IsEmpty ? null : (new Height(7), query);
        await using var client = await QueryTests.ConnectAsync(cluster, time);
        var unanswered = client.TryQueryLatestAsync(default);

        await QueryTests.PassAsync(client, time, seconds: 15);

        Assert.Null(await unanswered.Soon());
        Assert.Null(await client.TryQueryLatestAsync(default).Soon());
        await client.TryQueryLatestAsync(Query).Soon();
        await QueryTests.PassAsync(client, time, seconds: 0);
        Assert.NotNull(await client.TryQueryLatestAsync(Query).Soon());
    }

    [Fact]
    public async Task A_later_query_never_sees_an_older_state_than_the_read()
    {
        await using var cluster = await StartAsync();
        foreach (var replica in cluster.Replicas)
        {
            var queries = 0;
            replica.OnQuery = query => (new Height(query.IsEmpty && ++queries == 1 ? 6 : 7), query);
        }

        await using var client = await cluster.ConnectToAllAsync();
        await client.TryQueryLatestAsync(Query).Soon();

        Assert.Equal(new Height(7), (await client.QueryAsync(default).Soon()).Height);
    }

    [Fact]
    public async Task A_new_session_reads_before_its_first_command()
    {
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnExecuted = batch => Results.Of(batch, StateMachine.CommandStatus.SessionExpired));
        await using var client = await cluster.ConnectToAllAsync();
        await Assert.ThrowsAsync<HotStuffClientException>(() => client.SubmitAsync(Query).Soon());
        // This takes the lock under which the session is replaced.
        _ = client.Statistics;

        Assert.NotNull(await client.TryQueryLatestAsync(Query).Soon());
    }

    [Fact]
    public async Task A_nonce_of_another_length_ends_the_connection()
    {
        await using var cluster = await StartAsync();
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);
        await client.GreetSignedAsync(cluster.Genesis.ChainId);

        await client.SendAsync(FrameType.QueryRequest, new QueryRequest { LatestNonce = ByteString.CopyFrom(new byte[500]) });

        await Eventually.Holds(() => cluster[0].Listener.Disconnects(ClientDisconnect.BadMessage) == 1, "the disconnect");
    }

    private Task<FakeCluster> StartAsync() =>
        FakeCluster.StartAsync(configure: options => options with { ReadIndex = _index }, isSigned: true);
}

using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

[Trait("Run", "long")]
public sealed class CongestionTests
{
    private const int Large = 60_000;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_backlog_of_large_commands_waits_in_the_client_and_is_not_retried_while_it_may_be_queued()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster);

        _ = client.SubmitManyAsync(Commands(100), new Sink()).AsTask();
        _time.Advance(2 * Second);
        Assert.Equal((3, 0), (client.Statistics.BatchesSent, client.Statistics.Resends));

        _time.Advance(Second);
        Assert.Equal((3, 3), (client.Statistics.BatchesSent, client.Statistics.Resends));
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(10, 0)]
    public async Task The_window_of_a_faster_time_ends_when_more_than_f_gateways_are_late(int lateBatches, int thenSent)
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await ConnectWithLargeWindowAsync(cluster);
        Assert.Equal(lateBatches, Offer(client, lateBatches));

        _time.Advance(Second);

        Assert.Equal(thenSent, Offer(client, 10));
    }

    [Fact]
    public async Task While_more_than_f_gateways_are_late_only_the_oldest_batches_are_retried()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await ConnectWithLargeWindowAsync(cluster);

        await LoseBacklogAsync(cluster, client);

        Assert.Equal(3, client.Statistics.Resends);
    }

    [Theory]
    [InlineData(200, new[] { 3, 12, 15 })]
    [InlineData(1000, new[] { 3, 3, 3, 3, 3 })]
    public async Task A_lost_backlog_is_retried_as_fast_as_the_retries_are_answered(int milliseconds, int[] retriedInRounds)
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await ConnectWithLargeWindowAsync(cluster);
        var sink = await LoseBacklogAsync(cluster, client);

        foreach (var retried in retriedInRounds)
        {
            Assert.Equal(retried, client.Statistics.Resends - sink.Outcomes.Count);
            await AnswerRetriesAsync(cluster, sink, retried, after: TimeSpan.FromMilliseconds(milliseconds));
        }
    }

    [Fact]
    public async Task When_retries_time_out_too_only_the_oldest_batches_are_retried_again()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await ConnectWithLargeWindowAsync(cluster);
        var sink = await LoseBacklogAsync(cluster, client);
        await AnswerRetriesAsync(cluster, sink, count: 3, after: Second / 5);
        Assert.Equal(15, client.Statistics.Resends);

        _time.Advance(4 * Second);

        Assert.Equal(18, client.Statistics.Resends);
    }

    [Fact]
    public async Task The_late_answers_of_other_retries_do_not_delay_the_next_retry_of_a_batch()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster);
        var sink = new Sink();
        _ = client.SubmitManyAsync(Commands(9, bytes: 1), sink).AsTask();
        _time.Advance(1.5 * Second);
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Retries.Count) == 18, "the retries");
        foreach (var batch in cluster.Replicas.SelectMany(replica => replica.Retries).DistinctBy(batch => batch.Key).Skip(1))
            cluster.Execute(batch);
        await Eventually.Holds(() => sink.Outcomes.Count == 8, "all results but one");

        _time.Advance(2 * Second);

        Assert.Equal(10, client.Statistics.Resends);
    }

    [Theory]
    [InlineData(8, 10)]
    [InlineData(10, 3)]
    public async Task The_window_of_a_faster_time_ends_after_ten_seconds_of_a_light_load(int seconds, int thenSent)
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var client = await ConnectWithLargeWindowAsync(cluster);

        _time.Advance(seconds * Second / 2);
        await client.SubmitAsync(new byte[1]);
        _time.Advance(seconds * Second / 2);

        Assert.Equal(thenSent, Offer(client, 10));
    }

    [Fact]
    public async Task A_gateway_that_drops_a_whole_window_does_not_hold_up_other_commands_until_the_retry()
    {
        await using var cluster = await FakeCluster.StartAsync(configure: options => options with { MaxBatchBytes = 255 * 1024 });
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) =>
        {
            if (batch.FirstSequence > 1)
                cluster.Execute(batch);
        });
        await using var client = await ConnectAsync(cluster, batchCommands: 3);
        var sink = new Sink();

        _ = client.SubmitManyAsync(Commands(30), sink).AsTask();
        _time.Advance(Second / 20);

        await Eventually.Holds(() => sink.Outcomes.Count == 27, "the other results");
        Assert.Equal(0, client.Statistics.Resends);
    }

    [Fact]
    public async Task A_batch_that_all_gateways_keep_rejecting_is_sent_less_and_less_often()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (connection, batch) =>
            connection.TrySendRejected(batch, RejectReason.Overloaded, "busy", TimeSpan.FromMilliseconds(10)));
        await using var client = await ConnectAsync(cluster);

        _ = client.SubmitAsync(new byte[Large]).AsTask();
        for (var tick = 0; tick < 40; tick++)
        {
            await Eventually.Holds(() => client.Statistics.Rejections > client.Statistics.Resends, "the rejection");
            _time.Advance(Second / 20);
        }

        Assert.InRange(client.Statistics.Resends, 8, 12);
    }

    [Fact]
    public async Task A_waiting_command_that_would_arrive_after_its_deadline_is_not_sent()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var held = new TaskCompletionSource<Action>(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) => held.TrySetResult(() => cluster.Execute(batch)));
        await using var client = await ConnectAsync(cluster);
        var slow = client.SubmitAsync(new byte[Large]).AsTask();
        var execute = await held.Task;
        _time.Advance(2 * Second);
        execute();
        await slow;

        _ = client.SubmitManyAsync(Commands(10), new Sink()).AsTask();
        new CommandDeadline(_time, 10 * Second).ApplyTo(new byte[Large]);
        var late = client.SubmitAsync(new byte[Large]).AsTask();
        _time.Advance(7 * Second);

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => late.WaitAsync(20 * Second));
        Assert.Equal((ClientFailure.TimedOut, false), (failure.Reason, failure.MayHaveRun));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task After_a_reconnect_a_batch_is_retried_without_its_earlier_backoff()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster);
        _ = client.SubmitAsync(new byte[1]).AsTask();
        for (var tick = 0; tick < 80; tick++)
            _time.Advance(Second / 10);
        Assert.Equal(3, client.Statistics.Resends);

        // The next retry would be due after 15 s. Moving the batch to another gateway may count as one more.
        cluster[0].CloseConnections();
        var steps = 0;
        await Eventually.Holds(() =>
        {
            _time.Advance(steps++ < 650 ? Second / 100 : TimeSpan.Zero);
            return client.Statistics.Resends >= 5;
        });
    }

    [Theory]
    [InlineData(160_000)]
    [InlineData(3_000_000)]
    [InlineData(100_000_000)]
    public void The_window_settles_at_what_the_chain_answers_in_a_second_and_follows_a_slowdown(int bytesPerSecond)
    {
        var window = NewWindow();
        foreach (var rate in new[] { 4.0 * bytesPerSecond, bytesPerSecond })
        {
            for (var round = 0; round < 10; round++)
                window.Record((int)window.Bytes, window.Bytes, Second * (window.Bytes / rate));
            Assert.InRange(window.Bytes / rate, 0.9, 1.1);
        }
    }

    [Fact]
    public void A_light_load_does_not_open_the_window_for_a_later_burst()
    {
        var window = NewWindow();
        for (var batch = 0; batch < 1000; batch++)
            window.Record(Large, inFlight: Large, Second / 10);
        Assert.Equal(CongestionWindow.MinBytes, window.Bytes);
    }

    [Fact]
    public void A_third_of_the_gateways_cannot_close_the_window_by_delaying_batches()
    {
        var window = NewWindow();
        for (var batch = 0; batch < 300; batch++)
            window.Record(Large, inFlight: 50 * Large, batch % 3 == 0 ? 1000 * Second : Second / 10);
        Assert.InRange(window.Bytes, 90 * Large, 110 * Large);
    }

    private static CongestionWindow NewWindow() => new(new ClientOptions { Genesis = KeyGenerator.Create("test", 4).Genesis });

    private static ReadOnlyMemory<byte>[] Commands(int count, int bytes = Large) =>
        [.. Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[bytes], count)];

    /// <summary>Returns how many of that many commands the client sends within half a second.</summary>
    private long Offer(HotStuffClient client, int count)
    {
        var before = client.Statistics.BatchesSent;
        _ = client.SubmitManyAsync(Commands(count), new Sink()).AsTask();
        _time.Advance(Second / 2);
        return client.Statistics.BatchesSent - before;
    }

    /// <summary>Sends 30 large commands at once, and lets time pass until the first are retried.</summary>
    private async Task<Sink> LoseBacklogAsync(FakeCluster cluster, HotStuffClient client)
    {
        var sink = new Sink();
        _ = client.SubmitManyAsync(Commands(30), sink).AsTask();
        _time.Advance(Second / 20);
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 130, "the batches");
        for (var tick = 0; tick < 60 && client.Statistics.Resends == 0; tick++)
            _time.Advance(Second / 20);
        return sink;
    }

    private async Task AnswerRetriesAsync(FakeCluster cluster, Sink sink, int count, TimeSpan after)
    {
        var answered = sink.Outcomes.Count;
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Retries.Count) == 2 * (answered + count), "the retries");
        _time.Advance(after);
        var retried = cluster.Replicas.SelectMany(replica => replica.Retries).DistinctBy(batch => batch.Key);
        foreach (var batch in retried.OrderBy(batch => batch.FirstSequence).Skip(answered))
            cluster.Execute(batch);
        await Eventually.Holds(() => sink.Outcomes.Count == answered + count, "their results");
        _time.Advance(Second / 20);
    }

    /// <summary>The cluster answers a burst at once, and then only small commands.</summary>
    private async Task<HotStuffClient> ConnectWithLargeWindowAsync(FakeCluster cluster)
    {
        // Large results would still be arriving after f+1 have decided a command, and a client retries nothing meanwhile.
        cluster.Replicas.ForEach(replica => replica.Apply = _ => ReadOnlyMemory<byte>.Empty);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) =>
        {
            if (batch.FirstSequence <= 100 || batch.Encoded.Length < Large)
                cluster.Execute(batch);
        });
        var (client, sink) = (await ConnectAsync(cluster), new Sink());
        _ = client.SubmitManyAsync(Commands(100), sink).AsTask();
        await Eventually.Holds(() => sink.Outcomes.Count == 100, "the results of the burst");
        return client;
    }

    private Task<HotStuffClient> ConnectAsync(FakeCluster cluster, int batchCommands = 1) =>
        cluster.ConnectToAllAsync(given => given with { TimeProvider = _time, ResendAfter = Second, MaxBatchCommands = batchCommands });
}

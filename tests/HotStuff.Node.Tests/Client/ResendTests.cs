using HotStuff.Client.Tests.Support;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>The tests on a chain whose clients sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedResendTests() : ResendTests(isSigned: true);

/// <summary>The tests on a chain whose clients do not sign, as in data format 1.</summary>
[Trait("Run", "long")]
public sealed class UnsignedResendTests() : ResendTests(isSigned: false);

public abstract class ResendTests(bool isSigned)
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_silent_gateway_leads_to_a_resend_to_two_others()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster[2].OnSubmitted = (_, _) => { };
        await using var client = await ConnectAsync(cluster, time, preferred: 2);

        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => cluster[2].Received.Count == 1, "the command at the silent gateway");
        Assert.False(submitted.IsCompleted);

        time.Advance(ResendAfter);
        Assert.Equal(Command, (await submitted.Soon()).Result.ToArray());
        Assert.Equal(1, client.Statistics.Resends);
        await Eventually.Holds(() => cluster.Replicas.Count(replica => replica.Received.Count == 1) == 3, "two others");
        Assert.Empty(cluster[2].Retries);
        Assert.Equal(2, cluster.Replicas.Sum(replica => replica.Retries.Count));
    }

    [Fact]
    public async Task Retries_of_an_unanswered_batch_go_to_twice_as_many_replicas_each_time()
    {
        var time = new ManualTime();
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned, size: 13);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster, time, preferred: 0);
        _ = client.SubmitAsync(Command).AsTask();

        var total = 0;
        foreach (var (wait, copies) in new[] { (0, 1), (1, 2), (2, 4), (4, 8), (8, 13) })
        {
            time.Advance(wait * ResendAfter);
            total += copies;
            await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == total, $"{copies} copies");
        }
    }

    [Fact]
    public async Task The_first_retries_skip_silent_neighbours_of_the_gateway()
    {
        var time = new ManualTime();
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned, size: 13);
        cluster.Replicas[..4].ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster, time, preferred: 0);
        var submitted = new List<Task>();
        while (submitted.Count < 10)
        {
            submitted.Add(client.SubmitAsync(Command).AsTask());
            await Eventually.Holds(() => cluster[0].Received.Count == submitted.Count, "a batch of its own");
        }

        time.Advance(ResendAfter);

        // Both copies of a batch go to silent replicas once in 22 times.
        await Task.WhenAny(submitted).Soon();
    }

    [Fact]
    public async Task After_slow_answers_a_client_waits_longer_before_it_resends()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster, time, preferred: 2);
        await PassSilentGatewayAsync(cluster[2], client, time);
        time.Advance(ResendAfter / 4);

        cluster[3].OnSubmitted = (_, _) => { };
        var second = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => cluster[3].Received.Any(batch => batch.FirstSequence == 2), "the next command");
        time.Advance(2.9 * ResendAfter);
        Assert.Equal(1, client.Statistics.Resends);
        time.Advance(ResendAfter);
        await second.Soon();
    }

    [Fact]
    public async Task A_client_avoids_a_silent_gateway_until_it_responds_again_and_then_uses_the_usual_timeout()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster, time, preferred: 2);
        cluster[2].Replies = false;
        await PassSilentGatewayAsync(cluster[2], client, time);
        time.Advance(8 * ResendAfter);
        await client.SubmitAsync(Command).Soon();
        await client.SubmitAsync(Command).Soon();
        Assert.Single(cluster[2].Received);

        // Only two answer, so the result shows that the client has heard the gateway.
        cluster[3].OnSubmitted = (_, batch) =>
        {
            cluster[2].Replies = true;
            cluster.Replicas[2..].ForEach(replica => replica.Execute(batch));
        };
        await client.SubmitAsync(Command).Soon();
        time.Advance(ResendAfter / 4);

        await PassSilentGatewayAsync(cluster[2], client, time);
    }

    [Fact]
    public async Task A_gateway_that_responds_but_drops_batches_is_skipped_for_eight_times_the_delay()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync(given => given with { TimeProvider = time, ResendAfter = ResendAfter });
        cluster[0].OnSubmitted = (_, _) => { };
        var dropped = await SubmitUntilAsync(cluster[0], client);
        time.Advance(ResendAfter);
        await dropped.Soon();

        time.Advance(7 * ResendAfter);
        for (var i = 0; i < 8; i++)
            await client.SubmitAsync(Command).Soon();
        Assert.Single(cluster[0].Received);

        // Results now need the gateway's reply, so the client has heard it.
        time.Advance(ResendAfter);
        cluster.Replicas[2..].ForEach(replica => replica.Replies = false);
        await SubmitUntilAsync(cluster[0], client);
    }

    [Fact]
    public async Task A_gateway_that_delays_batches_for_less_than_the_timeout_is_skipped()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync(given => given with { TimeProvider = time, ResendAfter = ResendAfter });
        cluster[0].OnSubmitted = (_, _) => { };
        var delayed = await SubmitUntilAsync(cluster[0], client);
        time.Advance(ResendAfter / 10);
        cluster[0].OnSubmitted = (_, batch) => cluster.Execute(batch);

        for (var i = 0; i < 8; i++)
        {
            if (i == 4)
                cluster.Execute(cluster[0].Received.First());
            await client.SubmitAsync(Command).Soon();
        }

        await delayed.Soon();
        Assert.Single(cluster[0].Received);
    }

    [Fact]
    public async Task Gateways_that_are_all_slow_are_all_still_used()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync(
            given => given with { TimeProvider = time, ResendAfter = ResendAfter, MaxBatchCommands = 1 });
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });

        for (var i = 0; i < 12; i++)
        {
            await client.SubmitManyAsync(new ReadOnlyMemory<byte>[] { Command }, new Sink());
            time.Advance(ResendAfter / 20);
        }

        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 12, "all batches");
        Assert.Equal("0:3 1:3 2:3 3:3", ReceivedBy(cluster));
    }

    [Fact]
    public async Task A_gateway_cannot_restart_the_wait_by_repeating_its_rejection()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        var rejecting = new TaskCompletionSource<Action>();
        cluster[1].OnSubmitted = (connection, batch) =>
            rejecting.SetResult(() => connection.TrySendRejected(batch, RejectReason.Overloaded, "busy", TimeSpan.FromHours(1)));
        await using var client = await ConnectAsync(cluster, time, preferred: 1);
        var submitted = client.SubmitAsync(Command).AsTask();
        var reject = await rejecting.Task.Soon();

        for (var rejections = 1; rejections <= 2; rejections++)
        {
            reject();
            await Eventually.Holds(() => client.Statistics.Rejections == rejections, "the rejection");
            time.Advance(0.6 * ResendAfter);
        }

        Assert.Equal(1, client.Statistics.Resends);
        await submitted.Soon();
    }

    [Fact]
    public async Task A_large_backlog_at_a_hung_gateway_is_retried_at_once_if_others_respond()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync(given => given with { TimeProvider = time, ResendAfter = ResendAfter });
        (cluster[0].Replies, cluster[1].Replies) = (false, false);
        await client.SubmitAsync(Command).Soon();
        (cluster[0].Replies, cluster[2].Replies, cluster[2].OnSubmitted) = (true, false, (_, _) => { });
        time.Advance(ResendAfter / 4);

        var submitted = Enumerable.Range(0, 120).Select(_ => client.SubmitAsync(new byte[60_000]).AsTask()).ToList();
        await Eventually.Holds(
            () => submitted.Count(one => one.IsCompleted) + cluster[2].Received.Where(IsLarge).Sum(batch => batch.Count) == 120);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        time.Advance(ResendAfter);

        Assert.Equal(cluster[2].Received.Count(IsLarge), client.Statistics.Resends);

        static bool IsLarge(CommandBatch batch) => batch.FirstSequence > 1;
    }

    [Fact]
    public async Task With_the_longest_ResendAfter_nothing_is_sent_again()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await cluster.ConnectToAllAsync(
            options => options with { TimeProvider = time, ResendAfter = TimeSpan.MaxValue });
        _ = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => client.Statistics.BatchesSent == 1, "the command");

        time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(0, client.Statistics.Resends);
    }

    [Fact]
    public async Task A_backlog_of_many_timeouts_is_not_retried_while_its_batches_are_answered_in_order()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await cluster.ConnectToAllAsync(
            given => given with { TimeProvider = time, ResendAfter = ResendAfter, MaxBatchCommands = 1 });
        var sink = new Sink();
        await client.SubmitManyAsync(Enumerable.Repeat<ReadOnlyMemory<byte>>(Command, 120).ToArray(), sink);
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 120, "all batches");

        foreach (var second in cluster.Replicas.SelectMany(replica => replica.Received).OrderBy(batch => batch.FirstSequence).Chunk(8))
        {
            time.Advance(0.9 * ResendAfter);
            Array.ForEach(second, cluster.Execute);
            await Eventually.Holds(() => sink.Outcomes.Count == second[^1].FirstSequence, "the results");
        }

        Assert.Equal(0, client.Statistics.Resends);
    }

    [Fact]
    public async Task A_retry_has_the_same_sequence_numbers()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster, time, preferred: 0);

        _ = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => cluster[0].Received.Count == 1, "the command");
        time.Advance(ResendAfter * 10);
        await Eventually.Holds(() => cluster.Replicas.All(replica => replica.Received.Count > 0), "the command at all replicas");

        var batches = cluster.Replicas.SelectMany(replica => replica.Received).ToArray();
        Assert.All(batches, batch => Assert.Equal(batches[0].Encoded.ToArray(), batch.Encoded.ToArray()));
    }

    [Fact]
    public async Task An_overloaded_gateway_is_obeyed_and_the_command_goes_to_another()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster[1].OnSubmitted = (connection, batch) =>
            connection.TrySendRejected(batch, RejectReason.Overloaded, "busy", TimeSpan.FromMilliseconds(300));
        await using var client = await ConnectAsync(cluster, time, preferred: 1);

        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => client.Statistics.Rejections == 1, "the rejection");
        time.Advance(TimeSpan.FromMilliseconds(200));
        Assert.Equal(0, client.Statistics.Resends);
        time.Advance(TimeSpan.FromMilliseconds(150));

        Assert.Equal(Command, (await submitted.Soon()).Result.ToArray());
        Assert.Equal(1, client.Statistics.Resends);
        Assert.All(cluster.Replicas, replica => Assert.Empty(replica.Retries));
    }

    [Fact]
    public async Task Replicas_that_stay_overloaded_are_an_explicit_error()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (connection, batch) =>
            connection.TrySendRejected(batch, RejectReason.Overloaded, "busy", TimeSpan.FromMilliseconds(100)));
        await using var client = await ConnectAsync(cluster, time, preferred: 1);

        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => client.Statistics.Rejections > 0, "a rejection");
        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Equal(ClientFailure.Overloaded, (await FailureOf(submitted)).Reason);
    }

    [Fact]
    public async Task No_answer_in_time_is_an_explicit_error_and_leaves_no_gap()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        await using var client = await ConnectAsync(cluster, time, preferred: 0);

        var first = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => cluster[0].Received.Count == 1, "the command");
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(ClientFailure.TimedOut, (await FailureOf(first)).Reason);

        // The command that timed out is still sent, so that later ones are not out of the replicas' window.
        var before = client.Statistics.Resends;
        time.Advance(ResendAfter * 8);
        Assert.True(client.Statistics.Resends > before, "the first command was not sent again");

        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) => cluster.Execute(batch));
        Assert.Equal(2, (await client.SubmitAsync(Command).Soon()).Sequence);
    }

    [Fact]
    public async Task Commands_of_a_lost_gateway_are_sent_to_another_at_once()
    {
        await using var cluster = await StartAsync();
        cluster[1].OnSubmitted = (connection, _) => connection.Close();
        await using var client = await cluster.ConnectToAllAsync(options => options with { Gateways = GatewayChoice.Sticky, PreferredGateway = 1 });

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        Assert.Single(cluster[1].Received);
        Assert.All(cluster.Replicas, replica => Assert.Empty(replica.Retries));
    }

    [Fact]
    public async Task New_commands_go_to_the_replica_that_f_plus_1_say_proposes_next()
    {
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.Proposer = new ReplicaId(2));
        await using var client = await cluster.ConnectToAllAsync(options => options);

        await AllGoToAsync(cluster[2]);
        cluster.Replicas.ForEach(replica => replica.Proposer = new ReplicaId(1));
        await AllGoToAsync(cluster[1]);

        // Replicas that disseminate batches name no proposer.
        cluster.Replicas.ForEach(replica => replica.Proposer = null);
        var before = cluster[3].Received.Count;
        for (var i = 0; i < 20; i++)
            await client.SubmitAsync(Command).Soon();
        Assert.NotEqual(before, cluster[3].Received.Count);

        // Responses in flight still name the previous proposer.
        async Task AllGoToAsync(FakeReplica proposer)
        {
            for (var (answered, consecutive) = (0, 0); consecutive < 8; answered++)
            {
                Assert.InRange(answered, 0, 100);
                var had = proposer.Received.Count;
                await client.SubmitAsync(Command).Soon();
                consecutive = proposer.Received.Count > had ? consecutive + 1 : 0;
            }
        }
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(4, 4)]
    [InlineData(4, -1)]
    public async Task Gateways_are_used_round_robin_when_f_name_a_proposer_or_all_name_one_that_does_not_exist(int liars, int proposer)
    {
        await using var cluster = await StartAsync();
        foreach (var liar in cluster.Replicas.TakeLast(liars))
            liar.Proposer = new ReplicaId(proposer);
        await using var client = await cluster.ConnectToAllAsync(options => options);

        for (var i = 0; i < 8; i++)
            await client.SubmitAsync(Command).Soon();

        Assert.Equal("0:2 1:2 2:2 3:2", ReceivedBy(cluster));
    }

    [Fact]
    public async Task Commands_that_f_plus_1_replicas_refuse_fail_and_f_refusals_change_nothing()
    {
        await using var cluster = await StartAsync();
        Refuse(cluster[0]);
        await using var client = await cluster.ConnectToAllAsync(options => options with { Gateways = GatewayChoice.Sticky });
        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        // On a busy machine the other replicas may have responded first.
        await Eventually.Holds(() => client.Statistics.Rejections == 1);

        cluster.Replicas.ForEach(Refuse);
        Assert.Equal(ClientFailure.SessionExpired, (await FailureOf(client.SubmitAsync(Command).AsTask())).Reason);
        // The sequence numbers now have a gap. Only a client that signs its commands can continue with a new session.
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) => cluster.Execute(batch));
        Assert.Equal(isSigned, await Record.ExceptionAsync(() => client.SubmitAsync(Command).Soon()) is null);

        static void Refuse(FakeReplica replica) => replica.OnSubmitted = (connection, batch) =>
            connection.TrySendRejected(batch, RejectReason.TooLarge, "too large", TimeSpan.Zero);
    }

    private static async Task<HotStuffClient> ConnectAsync(FakeCluster cluster, TimeProvider time, int preferred)
    {
        return await cluster.ConnectToAllAsync(options => options with
        {
            TimeProvider = time,
            ResendAfter = ResendAfter,
            OverallTimeout = TimeSpan.FromSeconds(20),
            Gateways = GatewayChoice.Sticky,
            PreferredGateway = preferred,
        });
    }

    private static async Task PassSilentGatewayAsync(FakeReplica gateway, HotStuffClient client, ManualTime time)
    {
        gateway.OnSubmitted = (_, _) => { };
        var had = gateway.Received.Count;
        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => gateway.Received.Count > had, "the command at the silent gateway");
        time.Advance(ResendAfter);
        await submitted.Soon();
    }

    /// <summary>Submits one command at a time until a gateway that answers none of them gets one, and returns that command.</summary>
    private static async Task<Task> SubmitUntilAsync(FakeReplica gateway, HotStuffClient client)
    {
        var had = gateway.Received.Count;
        for (var attempt = 0; ; attempt++)
        {
            Assert.InRange(attempt, 0, 8);
            var submitted = client.SubmitAsync(Command).AsTask();
            await Eventually.Holds(() => submitted.IsCompleted || gateway.Received.Count > had, "a result, or the command at the gateway");
            if (gateway.Received.Count > had)
                return submitted;
        }
    }

    private static Task<HotStuffClientException> FailureOf(Task submitted) =>
        Assert.ThrowsAsync<HotStuffClientException>(() => submitted.Soon());

    private static string ReceivedBy(FakeCluster cluster) =>
        string.Join(' ', cluster.Replicas.Select(replica => $"{replica.Replica.Index}:{replica.Received.Count}"));

    private Task<FakeCluster> StartAsync(
        string chain = "test", ProtocolLimits? limits = null, Func<ClientListenerOptions, ClientListenerOptions>? configure = null) =>
        FakeCluster.StartAsync(chain, limits, configure, isSigned);
}

using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>Behaviour that is specific to clients that sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedSessionTests
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();
    private static readonly byte[] Query = "get a"u8.ToArray();

    [Fact]
    public async Task A_reply_about_other_commands_is_ignored_from_one_replica_and_fails_the_command_from_two()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = client.SubmitAsync(Command).AsTask();
        var batch = await ReceivedAsync(cluster);
        var other = Results.Of(batch, command => command, new Height(9), Digest.Of("another command"u8));
        cluster[0].Reply(batch.Client, other);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 1, "the first reply");
        Assert.False(submitted.IsCompleted);
        cluster[3].Reply(batch.Client, other);

        Assert.Equal(ClientFailure.OtherCommandExecuted, (await FailureOf(submitted)).Reason);
    }

    [Fact]
    public async Task A_result_counts_when_f_plus_1_replicas_name_the_same_height()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = client.SubmitAsync(Command).AsTask();
        var batch = await ReceivedAsync(cluster);
        for (var i = 0; i < 2; i++)
            cluster[i].Reply(batch.Client, Results.Of(batch, command => command, new Height(9 + i)));
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 2, "two replies");
        Assert.False(submitted.IsCompleted);
        cluster[2].Reply(batch.Client, Results.Of(batch, command => command, new Height(10)));

        Assert.Equal(Command, (await submitted.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_replica_that_forgot_a_result_does_not_retract_its_earlier_reply()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = client.SubmitAsync(Command).AsTask();
        var batch = await ReceivedAsync(cluster);
        var (result, forgotten) = (Results.Of(batch, command => command, new Height(9)), Results.Of(batch, CommandStatus.ResultForgotten, default(Digest)));
        cluster[0].Reply(batch.Client, result);
        cluster[0].Reply(batch.Client, forgotten);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 2, "two replies");
        cluster[1].Reply(batch.Client, result);

        Assert.Equal(CommandStatus.Executed, (await submitted.Soon()).Status);
    }

    [Fact]
    public async Task A_client_whose_session_expired_continues_with_a_new_one()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync();
        var first = client.ClientId;
        var submitted = client.SubmitAsync(Command).AsTask();
        var batch = await ReceivedAsync(cluster);
        var inFlight = client.SubmitAsync(Command).AsTask();

        cluster.Replicas.ForEach(replica => replica.Height = new Height(20));
        cluster.Replicas.ForEach(replica => replica.Reply(first, Results.Of(batch, CommandStatus.SessionExpired)));
        Assert.Equal(ClientFailure.SessionExpired, (await FailureOf(submitted)).Reason);
        Assert.Equal(ClientFailure.SessionExpired, (await FailureOf(inFlight)).Reason);

        cluster.Replicas.ForEach(replica => replica.Replies = true);
        Assert.Equal(new CommandResult(1, CommandStatus.Executed, default), (await client.SubmitAsync(Command).Soon()) with { Result = default });
        Assert.NotEqual(first, client.ClientId);
        Assert.True(client.ClientId.Birth > first.Birth, $"{client.ClientId.Birth} is not after {first.Birth}");
    }

    [Fact]
    public async Task A_session_is_born_at_a_height_between_those_that_honest_replicas_state()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster[0].Height = new Height(ClientId.MaxBirth);
        cluster[1].Height = new Height(100);
        cluster[2].Height = new Height(101);
        cluster[3].Height = new Height(102);
        await using var client = await cluster.ConnectAsync();

        Assert.InRange(client.ClientId.Birth.Number, 100, 102);
    }

    [Fact]
    public async Task Expired_commands_are_signed_again_and_executed()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await cluster.ConnectToAllAsync();
        cluster.Replicas.ForEach(replica => replica.Height = new Height(5_000_000));

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        Assert.All(cluster.Replicas.SelectMany(replica => replica.Received), batch => Assert.True(batch.ValidUntil > new Height(5_000_000)));
        Assert.Equal(1, client.Statistics.Rejections);
    }

    [Fact]
    public async Task A_query_after_a_write_is_answered_only_from_states_that_have_it()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Height = new Height(30));
        cluster[0].OnQuery = _ => (new Height(29), "old"u8.ToArray());
        cluster[1].OnQuery = _ => (new Height(29), "old"u8.ToArray());
        cluster[2].OnQuery = _ => (new Height(30), "new"u8.ToArray());
        cluster[3].OnQuery = _ => (new Height(31), "new"u8.ToArray());
        await using var client = await cluster.ConnectToAllAsync();
        await client.SubmitAsync(Command).Soon();

        for (var i = 0; i < 20; i++)
            Assert.Equal("new"u8.ToArray(), (await client.QueryAsync(Query).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_query_that_f_plus_1_state_machines_fail_to_answer_is_an_error_at_once()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.OnQuery = _ => throw new InvalidOperationException("the state machine"));
        await using var client = await cluster.ConnectToAllAsync();

        Assert.Equal(ClientFailure.QueryFailed, (await FailureOf(client.QueryAsync(Query))).Reason);
    }

    [Fact]
    public async Task A_read_whose_result_was_forgotten_is_submitted_again()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var forgetting = 3;
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) =>
        {
            if (Interlocked.Decrement(ref forgetting) < 0)
                cluster.Execute(batch);
            else
                cluster.Replicas.ForEach(other => other.Reply(batch.Client, Results.Of(batch, CommandStatus.ResultForgotten, default(Digest))));
        });
        await using var client = await cluster.ConnectToAllAsync();

        Assert.Equal(CommandStatus.ResultForgotten, (await client.SubmitAsync(Query).Soon()).Status);
        Assert.Equal(Query, (await client.ReadAsync(Query).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task Reads_whose_combined_results_are_too_long_all_succeed_eventually()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) =>
        {
            if (batch.Count <= 4)
                cluster.Execute(batch);
            else
                cluster.Replicas.ForEach(other => other.Reply(batch.Client, Results.Of(batch, CommandStatus.ResultForgotten)));
        });
        await using var client = await cluster.ConnectToAllAsync();

        var reads = await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => client.ReadAsync(Query))).Soon();

        Assert.All(reads, read => Assert.Equal(Query, read.Result.ToArray()));
    }

    private static async Task<CommandBatch> ReceivedAsync(FakeCluster cluster)
    {
        await Eventually.Holds(() => cluster.Replicas.Exists(replica => replica.Received.Count > 0), "the commands");
        return cluster.Replicas.SelectMany(replica => replica.Received).First();
    }

    private static Task<HotStuffClientException> FailureOf(Task submitted) =>
        Assert.ThrowsAsync<HotStuffClientException>(() => submitted.Soon());
}

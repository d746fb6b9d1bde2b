using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>A failure says that a command did not run only if it never can.</summary>
[Trait("Run", "long")]
public sealed class MayHaveRunTests
{
    private static readonly byte[] Command = new byte[5_000];

    [Theory]
    [InlineData(true, 2_000, 512 * 1024)]
    [InlineData(false, 2_000, 512 * 1024)]
    [InlineData(true, 6_000, 8_000)]
    public async Task Commands_that_were_sent_before_an_epoch_lowered_a_limit_may_have_run(bool isSigned, int commandBytes, int blockBytes)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync(options => options with { ResendAfter = TimeSpan.FromMilliseconds(50) });
        var sink = new Sink();
        await client.SubmitManyAsync(new ReadOnlyMemory<byte>[] { Command, Command }, sink);
        await Eventually.Holds(() => cluster.Replicas.Exists(replica => replica.Received.Count > 0), "the batch");

        Enter(cluster, cluster.Genesis.Limits with { MaxCommandBytes = commandBytes, MaxBlockBytes = blockBytes });

        // A sink sees only the reason, so the reason itself must leave the outcome open.
        await Eventually.Holds(() => sink.Outcomes.Count == 2, "the outcomes");
        Assert.All(sink.Outcomes, outcome => Assert.Equal(ClientFailure.SessionExpired, outcome.Failure));
    }

    [Theory]
    [InlineData(RejectReason.TooLarge)]
    [InlineData(RejectReason.BadSegment)]
    internal async Task A_command_that_all_reject_may_still_run_because_a_faulty_gateway_can_keep_it(RejectReason reason)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (connection, batch) =>
            connection.TrySendRejected(batch, reason, "no", TimeSpan.Zero));
        await using var client = await cluster.ConnectToAllAsync();

        Assert.True((await FailureOf(client.SubmitAsync(Command).AsTask())).MayHaveRun);
    }

    [Fact]
    public async Task An_unsent_command_that_a_new_epoch_makes_too_large_fails_for_certain_and_spares_the_session()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync(options => options with { MaxOutstanding = 1 });
        var (sent, unsent) = (client.SubmitAsync(new byte[1]).AsTask(), client.SubmitAsync(Command).AsTask());

        Enter(cluster, cluster.Genesis.Limits with { MaxCommandBytes = 2_000 });

        var failure = await FailureOf(unsent);
        Assert.Equal((ClientFailure.CommandTooLarge, false), (failure.Reason, failure.MayHaveRun));
        Assert.False(sent.IsCompleted);
    }

    [Fact]
    public async Task A_call_that_sent_some_of_its_commands_may_have_run()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        var client = await cluster.ConnectToAllAsync(options => options with { MaxOutstanding = 1 });
        var commands = new ReadOnlyMemory<byte>[] { Command, Command };
        var partlySent = client.SubmitManyAsync(commands, new Sink()).AsTask();
        var unsent = client.SubmitManyAsync(commands, new Sink()).AsTask();

        await client.DisposeAsync();

        Assert.True((await FailureOf(partlySent)).MayHaveRun);
        Assert.False((await FailureOf(unsent)).MayHaveRun);
    }

    [Fact]
    public async Task A_read_whose_retry_is_denied_has_run_before()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        cluster.Replicas.ForEach(replica => replica.OnExecuted = batch =>
            Results.Of(batch, batch.FirstSequence == 1 ? CommandStatus.ResultForgotten : CommandStatus.Denied));
        await using var client = await cluster.ConnectToAllAsync();

        var failure = await FailureOf(client.ReadAsync(Command));

        Assert.Equal((ClientFailure.Denied, true), (failure.Reason, failure.MayHaveRun));
    }

    private static void Enter(FakeCluster cluster, ProtocolLimits limits)
    {
        var chain = EpochChain.Of(cluster.Genesis);
        var next = FakeCluster.Prove(chain, NextEpoch.Draft(chain.Latest, limits: limits), new Height(5), cluster.SignerOf);
        cluster.Replicas.ForEach(replica => replica.Enter(next));
    }

    private static Task<HotStuffClientException> FailureOf(Task submitted) =>
        Assert.ThrowsAsync<HotStuffClientException>(() => submitted.Soon());
}

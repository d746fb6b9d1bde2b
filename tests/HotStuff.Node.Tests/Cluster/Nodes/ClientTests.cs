using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Clients of real nodes, on chains with and without signed commands.</summary>
[Trait("Run", "long")]
public sealed class ClientTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Run", "long")]
    public async Task A_thousand_concurrent_long_reads_all_get_their_results(bool signed)
    {
        await using var nodes = await StartAsync(signed);
        await using var client = await nodes.ConnectAsync();
        var value = new byte[1000];
        Random.Shared.NextBytes(value);
        await client.SubmitAsync(KeyValueCommand.Put("long"u8, value));

        var reads = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => client.SubmitAsync(KeyValueCommand.Get("long"u8)).AsTask()));

        Assert.All(reads, read =>
        {
            Assert.Equal(CommandStatus.Executed, read.Status);
            Assert.Equal(value, KeyValueResult.TryRead(read.Result)!.Value.ToArray());
        });
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_query_sees_what_the_client_wrote_before()
    {
        await using var nodes = await StartAsync(signed: true);
        await using var client = await nodes.ConnectAsync();
        for (var i = 1; i <= 50; i++)
        {
            await client.SubmitAsync(KeyValueCommand.Put("n"u8, [(byte)i]));
            var answer = await client.QueryAsync(KeyValueCommand.Get("n"u8));
            Assert.Equal([(byte)i], KeyValueResult.TryRead(answer.Result)!.Value.ToArray());
        }
    }

    [Fact]
    public async Task A_query_that_throws_crashes_no_replica()
    {
        await using var nodes = await StartAsync(signed: true, () => new ExecutorQueryTests.Fragile());
        await using var client = await nodes.ConnectAsync();

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.QueryAsync(new byte[] { 255 }));

        Assert.Equal(ClientFailure.QueryFailed, failure.Reason);
        await client.SubmitAsync(KeyValueCommand.Put("n"u8, [1]));
        Assert.All(nodes.Nodes.Values, node => Assert.False(node.WhenStopped.IsCompleted));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_evicted_session_is_renewed_and_no_command_runs_twice()
    {
        await using var nodes = await StartAsync(signed: true, limits: TestNodes.Limits with { MaxSessions = 2 });
        await using var client = await nodes.ConnectAsync();
        await client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
        for (var i = 0; i < 3; i++)
        {
            await using var other = await nodes.ConnectAsync();
            await other.SubmitAsync(KeyValueCommand.Increment("n"u8, 1));
        }

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.SubmitAsync(KeyValueCommand.Increment("n"u8, 1)).AsTask());
        Assert.Equal(ClientFailure.SessionExpired, failure.Reason);
        var read = await client.ReadAsync(KeyValueCommand.Increment("n"u8, 0));
        Assert.Equal("4"u8.ToArray(), KeyValueResult.TryRead(read.Result)!.Value.ToArray());
    }

    private static async Task<TestNodes> StartAsync(bool signed, Func<IStateMachine>? machine = null, ProtocolLimits? limits = null)
    {
        var nodes = new TestNodes(4, limits ?? TestNodes.Limits with { MaxBlockBytes = 64 * 1024, MaxCommandBytes = 2048, MaxBlockCommands = 2000 }, signed);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, machine: machine?.Invoke());
        return nodes;
    }
}

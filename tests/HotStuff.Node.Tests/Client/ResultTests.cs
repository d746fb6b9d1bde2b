using System.Text;
using HotStuff.Client.Tests.Support;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>The tests on a chain whose clients sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedResultTests() : ResultTests(isSigned: true);

/// <summary>The tests on a chain whose clients do not sign, as in data format 1.</summary>
[Trait("Run", "long")]
public sealed class UnsignedResultTests() : ResultTests(isSigned: false);

public abstract class ResultTests(bool isSigned)
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();

    [Fact]
    public async Task A_result_is_accepted_when_f_plus_1_replicas_signed_the_same()
    {
        await using var cluster = await StartAsync();
        cluster[2].Replies = cluster[3].Replies = false;
        await using var client = await cluster.ConnectToAllAsync();

        var result = await client.SubmitAsync(Command).Soon();

        Assert.Equal(new CommandResult(1, CommandStatus.Executed, result.Result), result);
        Assert.Equal(Command, result.Result.ToArray());
    }

    [Fact]
    public async Task A_result_of_f_replicas_is_not_accepted()
    {
        await using var cluster = await StartAsync();
        cluster[1].Replies = cluster[2].Replies = cluster[3].Replies = false;
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 1, "the one reply");
        Assert.False(submitted.IsCompleted);

        // A second reply from the same replica does not count; one from another replica does.
        var batch = cluster.Replicas.Single(replica => replica.Received.Count == 1).Received.Single();
        cluster[0].Execute(batch);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 2, "the same reply again");
        Assert.False(submitted.IsCompleted);

        cluster[1].Replies = true;
        cluster[1].Execute(batch);
        Assert.Equal(Command, (await submitted.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_forged_signature_does_not_count()
    {
        await using var cluster = await StartAsync();
        cluster[2].Replies = cluster[3].Replies = false;
        cluster[1].Sign = signature => new Signature(signature.Bytes.ToArray().Select(b => (byte)(b ^ 1)).ToArray());
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => client.Statistics is { RepliesCounted: 1, BadSignatures: 1 }, "a good reply and a forged one");
        Assert.False(submitted.IsCompleted);
    }

    [Fact]
    public async Task A_replica_cannot_sign_for_another()
    {
        await using var cluster = await StartAsync();
        cluster[2].Replies = cluster[3].Replies = false;
        Signature? overheard = null;
        cluster[0].Sign = signature => overheard ??= signature;
        cluster[1].Sign = _ => overheard!.Value;
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => client.Statistics is { RepliesCounted: 1, BadSignatures: 1 }, "a good reply and a copied one");
        Assert.False(submitted.IsCompleted);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task One_lying_replica_cannot_change_a_result(int liar)
    {
        await using var cluster = await StartAsync();
        cluster[liar].Apply = _ => "lie"u8.ToArray();
        await using var client = await cluster.ConnectToAllAsync();

        for (var i = 0; i < 20; i++)
            Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_replica_that_sends_garbage_only_loses_its_connection()
    {
        await using var cluster = await StartAsync();
        await using var garbage = GarbageReplica.Start(new ReplicaId(3), cluster.Genesis.Committee);
        cluster.Move(3, garbage.Port);
        await using var client = await cluster.ConnectAsync();
        await Eventually.Holds(() => client.Statistics is { Connected: 3, Malformed: > 0 }, "three connections and garbage from the fourth");

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        Assert.Equal(Command, (await client.QueryAsync(Command).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_session_that_f_plus_1_replicas_forgot_is_an_explicit_error()
    {
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await cluster.ConnectToAllAsync();
        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => cluster.Replicas.Any(replica => replica.Received.Count > 0), "the batch");
        var batch = cluster.Replicas.SelectMany(replica => replica.Received).Single();
        var forgotten = Results.Of(batch, isSigned ? CommandStatus.SessionExpired : CommandStatus.OutsideWindow);
        cluster[0].Reply(batch.Client, forgotten);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 1, "what one replica says");
        Assert.False(submitted.IsCompleted);
        cluster[1].Reply(batch.Client, forgotten);

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => submitted.Soon());
        Assert.Equal(ClientFailure.SessionExpired, failure.Reason);
    }

    [Fact]
    public async Task Ten_thousand_commands_are_pipelined_and_each_gets_its_own_result()
    {
        await using var cluster = await StartAsync();
        foreach (var replica in cluster.Replicas)
            replica.Apply = command => Encoding.ASCII.GetBytes("re:" + Encoding.ASCII.GetString(command.Span));
        await using var client = await cluster.ConnectToAllAsync();

        var submitted = Enumerable.Range(0, 10_000)
            .Select(i => client.SubmitAsync(Encoding.ASCII.GetBytes($"command {i}")).AsTask())
            .ToArray();

        var results = await Task.WhenAll(submitted).Soon();
        for (var i = 0; i < results.Length; i++)
        {
            Assert.Equal(i + 1, results[i].Sequence);
            Assert.Equal($"re:command {i}", Encoding.ASCII.GetString(results[i].Result.Span));
        }

        Assert.InRange(client.Statistics.BatchesSent, 10, 5_000);
    }

    private Task<FakeCluster> StartAsync(
        string chain = "test", ProtocolLimits? limits = null, Func<ClientListenerOptions, ClientListenerOptions>? configure = null) =>
        FakeCluster.StartAsync(chain, limits, configure, isSigned);
}

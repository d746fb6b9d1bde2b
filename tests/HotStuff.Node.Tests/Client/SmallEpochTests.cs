using System.Collections.Concurrent;
using System.Text;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>With two or three validators f is 0. But the chain may have grown since, and a liar may hide that.</summary>
[Trait("Run", "long")]
public sealed class SmallEpochTests
{
    private static readonly byte[] Request = "a"u8.ToArray();

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_client_does_not_connect_to_one_validator_alone(int size)
    {
        await using var cluster = await FakeCluster.StartAsync(size: size);
        foreach (var other in cluster.Replicas.Skip(1))
            await other.DisposeAsync();

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(
            () => cluster.ConnectAsync(options => options with { ConnectTimeout = TimeSpan.FromMilliseconds(300) }));

        Assert.Contains("2 are needed", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, "true")]
    [InlineData(3, "false")]
    public async Task A_command_needs_two_equal_results(int size, string first)
    {
        await using var cluster = await FakeCluster.StartAsync(size: size);
        await using var client = await cluster.ConnectToAllAsync();
        var sent = new TaskCompletionSource<CommandBatch>(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var replica in cluster.Replicas)
        {
            replica.OnSubmitted = (_, batch) => sent.TrySetResult(batch);
            replica.Apply = _ => Encoding.UTF8.GetBytes(replica == cluster[0] ? first : "true");
        }

        var result = client.SubmitAsync(Request).AsTask();
        cluster[0].Execute(await sent.Task.Soon());
        await DrainAsync(client);
        Assert.False(result.IsCompleted);

        cluster.Execute(await sent.Task);
        Assert.Equal("true"u8.ToArray(), (await result.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_query_outvotes_the_first_answer()
    {
        await using var cluster = await FakeCluster.StartAsync(size: 3);
        await using var client = await cluster.ConnectToAllAsync();
        cluster[0].OnQuery = _ => (new Height(7), "lie"u8.ToArray());
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var other in cluster.Replicas.Skip(1))
            other.OnAnswer = send => _ = answered.Task.ContinueWith(_ => send(), TaskScheduler.Default);

        var result = client.QueryAsync(Request);
        await DrainAsync(client);
        answered.SetResult();

        Assert.Equal(Request, (await result.Soon()).Result.ToArray());
    }

    [Theory]
    [InlineData("a5 a6", "a5")]
    [InlineData("a5 b9", null)]
    [InlineData("a5 a5 b9", null)]
    [InlineData("a5 b6 b7", "b6")]
    public async Task A_linearizable_query_needs_two_equal_results(string replies, string? accepted)
    {
        var index = new PublishedReadIndex { Value = new ReadIndex(Epoch.Genesis, new Height(1)) };
        var each = replies.Split(' ');
        await using var cluster = await FakeCluster.StartAsync(configure: options => options with { ReadIndex = index }, size: each.Length);
        foreach (var (replica, reply) in cluster.Replicas.Zip(each))
            replica.OnQuery = _ => (new Height(reply[1] - '0'), new[] { (byte)reply[0] });
        await using var client = await cluster.ConnectToAllAsync();

        var result = await client.TryQueryLatestAsync(Request).Soon();

        Assert.Equal(accepted, result is var (bytes, height) ? $"{(char)bytes.Span[0]}{height.Number}" : null);
    }

    [Fact]
    public async Task A_page_that_one_validator_pushes_is_not_accepted()
    {
        var subscribers = new ConcurrentDictionary<int, Subscriber>();
        await using var cluster = await FakeCluster.StartAsync(
            configure: options => options with { Subscribed = subscriber => subscribers[options.Replica.Index] = subscriber }, size: 3);
        await using var client = await cluster.ConnectToAllAsync(options => options with { TimeProvider = new ManualTime() });
        var poller = new ChainPoller(client) { Topic = Request };
        await NextAsync();
        await NextAsync();

        foreach (var (replica, height) in new[] { (0, 8), (1, 9), (2, 9) })
        {
            await DrainAsync(client);
            var start = new PageStart(Epoch.Genesis, Digest.Of(Request), new Height(7));
            subscribers[replica].Push(new SignablePage(start, new Height(height), Request, filteredFor: null));
        }

        await DrainAsync(client);
        await NextAsync();
        Assert.Equal((true, new Height(9)), (poller.IsPushed, poller.UpTo));

        Task NextAsync() => poller.NextAsync(_ => Request, hasMore: false, CancellationToken.None).Soon();
    }

    [Theory]
    [InlineData(5, "")]
    [InlineData(Latest.Format, "1 replicas signed; 2 are needed")]
    public async Task A_proof_of_a_value_gets_two_signers_and_needs_them_in_new_formats(int format, string expected)
    {
        await using var cluster = await FakeCluster.StartAsync(limits: ChainOptions.Default.Limits with { TypedFormat = format }, size: 3);
        foreach (var replica in cluster.Replicas)
        {
            var checkpoint = new TestCheckpoint(cluster.Genesis.ChainId, 9, ("a", replica == cluster[0] ? "lie" : "1"));
            replica.OnProof = (key, sign) => new KeyProofs { Proofs = { checkpoint.Prove(key, sign) } };
        }

        await using var client = await cluster.ConnectToAllAsync();

        var proven = await client.ReadWithProofAsync(Request).Soon();

        Assert.Equal([1, 2], proven.Signers.Select(signer => signer.Index));
        var content = proven.Proof.Content;
        new StateProof(content with { Signatures = [content.Signatures[0]] }).Verify(cluster.Genesis, out var problem);
        Assert.Equal(expected, problem);
    }

    // Each connection keeps its order, so all earlier frames have arrived after this round trip.
    private static async Task DrainAsync(HotStuffClient client) => await client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon();
}

using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;

namespace HotStuff.Client.Tests;

/// <summary>How long a client's batch waits for more commands.</summary>
public class LingerTests
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(20);

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(8, 1, 20, 0)]
    [InlineData(16, 1, 20, 10)]
    [InlineData(16, 1, 60_000, 16)]
    [InlineData(16, 12, 0, 0)]
    [InlineData(16, 16, 20, 0)]
    [InlineData(2_000, 256, 20, 0)]
    public void Only_a_small_batch_of_a_busy_client_lingers_and_slow_replicas_cannot_prolong_that(
        int callers, int returned, int latencyMs, int lingerMs)
    {
        var policy = new LingerPolicy(_time);

        policy.NoteAnswered(callers, TimeSpan.FromMilliseconds(latencyMs));

        Assert.Equal(lingerMs, policy.LingerOf(returned, returned).TotalMilliseconds);
    }

    [Fact]
    public void A_client_whose_batches_are_throttled_sends_fewer_and_fuller_ones()
    {
        var policy = new LingerPolicy(_time);
        policy.NoteAnswered(16, Latency);

        Assert.Equal(100, policy.LingerOf(1, inFlight: 200, batchesInFlight: 64).TotalMilliseconds);
    }

    [Fact]
    public void A_command_long_after_a_burst_does_not_linger()
    {
        var policy = new LingerPolicy(_time);
        policy.NoteAnswered(16, Latency);

        _time.Advance(Latency);

        Assert.Equal(TimeSpan.Zero, policy.LingerOf(1, 1));
    }

    [Fact]
    public void A_caller_that_continues_alone_after_a_burst_lingers_only_once()
    {
        var policy = new LingerPolicy(_time);
        policy.NoteAnswered(16, Latency);
        policy.NoteAnswered(1, Latency);
        Assert.NotEqual(TimeSpan.Zero, policy.LingerOf(1, 1));

        policy.NoteSent();
        policy.NoteAnswered(1, Latency);

        Assert.Equal(TimeSpan.Zero, policy.LingerOf(1, 1));
    }

    [Fact]
    public async Task Callers_that_were_answered_together_share_a_batch_that_leaves_with_the_last_of_them()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await AnswerAsync(cluster, callers: 12);

        for (var i = 0; i < 12; i++)
        {
            Assert.Equal(1, client.Statistics.BatchesSent);
            _ = client.SubmitAsync(new byte[1]).AsTask();
        }

        await Eventually.Holds(() => client.Statistics.BatchesSent == 2, "the second batch");
    }

    [Fact]
    public async Task Neither_further_commands_nor_a_stuck_batch_prolong_the_linger()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await AnswerAsync(cluster, callers: 12);

        for (var sent = 1; sent <= 2; sent++)
        {
            for (var i = 0; i < 2; i++)
            {
                _ = client.SubmitAsync(new byte[1]).AsTask();
                Assert.Equal(sent, client.Statistics.BatchesSent);
                _time.Advance(Latency / 4);
            }
        }

        Assert.Equal(3, client.Statistics.BatchesSent);
    }

    /// <summary>Returns a client whose first batch has just been answered. Later batches get no answer.</summary>
    private async Task<HotStuffClient> AnswerAsync(FakeCluster cluster, int callers)
    {
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        var client = await cluster.ConnectToAllAsync(options => options with { TimeProvider = _time });
        var sink = new Sink();
        await client.SubmitManyAsync(Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[1], callers).ToArray(), sink);
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 1, "the first batch");
        _time.Advance(Latency);
        cluster.Execute(cluster.Replicas.SelectMany(replica => replica.Received).Single());
        await Eventually.Holds(() => sink.Outcomes.Count == callers, "its outcomes");
        return client;
    }
}

using Google.Protobuf;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Clients that send requests and do not read the responses.</summary>
public sealed class UnreadAnswersTests
{
    private const int MaxQueued = 1024 * 1024;

    // More than the operating system's buffers and the replica's queue can hold for a connection.
    private const int Enough = 24 * 1024 * 1024;

    [Theory]
    [InlineData("queries")]
    [InlineData("handovers")]
    [Trait("Run", "long")]
    public async Task A_slow_reader_gets_backpressure_and_loses_no_response(string kind)
    {
        await using var cluster = await FakeCluster.StartAsync(
            configure: options => options with
            {
                MaxHeldBytes = MaxQueued / 4,
                MaxQueuedBytes = MaxQueued,
                Accounts = new(options.TimeProvider) { MaxOverhead = 1e9 },
            });
        var answer = new byte[60_000];
        cluster[0].OnQuery = _ => (new Height(7), answer);
        var chain = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]);
        cluster[0].Enter(chain);
        using var client = await RawClient.GreetAsync(cluster);
        var (type, question, expected) = kind == "queries"
            ? (FrameType.QueryRequest, (IMessage)new QueryRequest { Id = 1 }, FrameType.QueryReply)
            : (FrameType.HandoversRequest, new HandoversRequest(), FrameType.Handovers);
        await client.SendAsync(type, question);
        var first = (await client.ReceiveAsync())!.Value;
        var count = Enough / first.Message.Length;

        var asking = client.SendAsync([.. Enumerable.Repeat(RawClient.Encode(type, question), count).SelectMany(frame => frame)]);
        await Eventually.Holds(() => cluster[0].Listener.BytesQueued >= MaxQueued / 4, "as many answers as may wait");

        for (var i = 0; i < count; i++)
            Assert.Equal(expected, (await client.ReceiveAsync())?.Type);
        await asking;
        Assert.Equal(0, cluster[0].Listener.Disconnects(ClientDisconnect.SlowReader));
    }

    [Fact]
    public async Task Clients_that_do_not_read_are_counted_each_and_logged_once_a_minute()
    {
        var time = new ManualTime();
        var lines = new List<string>();
        await using var cluster = await FakeCluster.StartAsync(
            configure: options => options with { MaxQueuedBytes = 1000, TimeProvider = time, Warn = lines.Add });
        var listener = cluster[0].Listener;
        for (var ended = 1; ended <= 3; ended++)
        {
            if (ended == 3)
                time.Advance(TimeSpan.FromMinutes(1));
            using var mute = await RawClient.GreetAsync(cluster);
            cluster[0].Reply(mute.ClientId, Results.Of(mute.Batch(1, new byte[2000]), command => command));
            await Eventually.Holds(() => listener.Disconnects(ClientDisconnect.SlowReader) == ended && listener.Connections == 0, "its end");
        }

        Assert.Equal(2, lines.Count);
        Assert.Contains("3 so far", lines[^1], StringComparison.Ordinal);
    }
}

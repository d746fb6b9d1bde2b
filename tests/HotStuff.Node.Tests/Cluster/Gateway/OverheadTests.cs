using System.Net;
using Google.Protobuf;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Requests that add no commands are limited by rate.</summary>
public sealed class OverheadTests
{
    [Theory]
    [InlineData("status")]
    [InlineData("rejected")]
    [Trait("Run", "long")]
    public async Task A_flood_of_requests_that_add_no_commands_pauses_only_its_own_connection(string kind)
    {
        var time = new ManualTime();
        await using var cluster = await FakeCluster.StartAsync(
            limits: ChainOptions.Default.Limits with { MaxCommandBytes = 10 }, configure: options => options with { TimeProvider = time });
        using var flooder = await RawClient.GreetAsync(cluster);
        using var other = await RawClient.GreetAsync(cluster);
        var oversized = new Submit { Batch = ByteString.CopyFrom(flooder.Batch(1, new byte[11]).Encoded.Span) };
        var request = kind == "status"
            ? RawClient.Encode(FrameType.StatusRequest, new StatusRequest())
            : RawClient.Encode(FrameType.Submit, oversized);
        var start = time.GetTimestamp();

        await flooder.SendAsync([.. Enumerable.Repeat(request, 1_750).SelectMany(frame => frame)]);
        for (var i = 0; i < 900; i++)
            await flooder.ReceiveAsync();
        await other.SendAsync(FrameType.StatusRequest, new StatusRequest());
        Assert.Equal(FrameType.StatusReply, (await other.ReceiveAsync())?.Type);

        var rest = Task.Run(async () =>
        {
            for (var i = 900; i < 1_750; i++)
                await flooder.ReceiveAsync();
        });
        await Eventually.Holds(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(20));
            return rest.IsCompleted;
        });
        Assert.True(time.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(700), "the flood was answered too soon");
    }

    [Fact]
    public async Task A_new_connection_is_charged_before_its_handshake()
    {
        var accounts = new Accounts(new ManualTime()) { MaxOverhead = 4 * Price.Request };
        await using var cluster = await FakeCluster.StartAsync(configure: options => options with { Accounts = accounts });

        using var client = await RawClient.GreetAsync(cluster);

        Assert.Equal(0.25, accounts.ChargeOverhead(new Payer(Owner: null, IPAddress.Loopback), 2 * Price.Request).TotalSeconds, 0.001);
    }

    /// <summary>Each client is told that it may send 125 in a second, but others can use up the budget for traces.</summary>
    [Theory]
    [InlineData(0, 0.001, 0.005)]
    [InlineData(10_000, 0.05, 0.06)]
    public async Task Dropped_trace_contexts_take_little_of_the_overhead_unless_they_are_padded(int padding, double min, double max)
    {
        var accounts = new Accounts(new ManualTime());
        await using var cluster = await FakeCluster.StartAsync(configure: options => options with { Accounts = accounts });
        using var client = await RawClient.GreetAsync(cluster);
        var context = Submit.Parser.ParseFrom(new Welcome { HistoryId = ByteString.CopyFrom(new byte[padding]) }.ToByteArray());
        context.TraceParent = ByteString.CopyFromUtf8(new string('a', 24));

        await client.SendAsync([.. Enumerable.Repeat(RawClient.Encode(FrameType.Submit, context), 125).SelectMany(frame => frame)]);
        await client.SendAsync(FrameType.StatusRequest, new StatusRequest());
        Assert.Equal(FrameType.StatusReply, (await client.ReceiveAsync())?.Type);

        var restOfSecond = accounts.MaxOverhead - (RequestDispatcher.HandshakeRequests * Price.Request);
        Assert.InRange(accounts.ChargeOverhead(new Payer(Owner: null, IPAddress.Loopback), restOfSecond).TotalSeconds, min, max);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void Any_number_of_addresses_share_one_rate_and_do_not_pause_an_owner(int addresses)
    {
        var time = new ManualTime();
        var accounts = new Accounts(time);
        var (pausedUntil, served) = (new DateTimeOffset[addresses], 0);
        for (var tick = 0; tick < 500; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(20));
            for (var i = 0; i < addresses; i++)
            {
                for (var requests = 0; requests < 100 && pausedUntil[i] <= time.GetUtcNow(); requests++)
                {
                    pausedUntil[i] = time.GetUtcNow() + accounts.ChargeOverhead(new Payer(Owner: null, new IPAddress(i)), Price.Request);
                    served += tick >= 250 ? 1 : 0;
                }
            }
        }

        Assert.InRange(served / 5, 900, 1100);
        Assert.Equal(TimeSpan.Zero, accounts.ChargeOverhead(new Payer("modest"), 400 * Price.Request));
    }
}

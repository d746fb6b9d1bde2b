using System.Net;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Clients;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Requests that add no commands are limited by rate.</summary>
public sealed class OverheadThrottleTests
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
        var oversized = new Submit { Segment = Google.Protobuf.ByteString.CopyFrom(flooder.Segment(1, new byte[11]).Encoded.Span) };
        var request = kind == "status"
            ? RawClient.Encode(FrameType.StatusRequest, new StatusRequest())
            : RawClient.Encode(FrameType.Submit, oversized);
        var start = time.GetTimestamp();

        await flooder.SendAsync([.. Enumerable.Repeat(request, 1_000).SelectMany(frame => frame)]);
        for (var i = 0; i < 250; i++)
            await flooder.ReceiveAsync();
        await other.SendAsync(FrameType.StatusRequest, new StatusRequest());
        Assert.Equal(FrameType.StatusReply, (await other.ReceiveAsync())?.Type);

        var rest = Task.Run(async () =>
        {
            for (var i = 250; i < 1_000; i++)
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
    public void Paused_connections_share_one_rate()
    {
        var time = new ManualTime();
        var shared = new OverheadThrottle.Shared(rate: 1000);
        var throttles = Enumerable.Range(0, 10).Select(_ => new OverheadThrottle(shared, IPAddress.Loopback, time)).ToList();
        foreach (var throttle in throttles)
        {
            for (var i = 0; i < 256 + 100; i++)
                throttle.Charge(bytes: 0);
            _ = throttle.WaitAsync(CancellationToken.None);
        }

        time.Advance(TimeSpan.FromMilliseconds(900));
        throttles.ForEach(throttle => throttle.Charge(bytes: 0));

        Assert.All(throttles, throttle => Assert.True(throttle.IsExhausted));
    }

    [Fact]
    public void Many_paused_connections_of_one_address_leave_another_address_half_of_the_rate()
    {
        var time = new ManualTime();
        var shared = new OverheadThrottle.Shared(rate: 1000);
        for (var i = 0; i < 1_000; i++)
            _ = Exhausted("10.0.0.1").WaitAsync(CancellationToken.None);
        var honest = Exhausted("10.0.0.2");

        time.Advance(TimeSpan.FromMilliseconds(19));
        honest.Charge(bytes: 0);

        Assert.False(honest.IsExhausted);

        OverheadThrottle Exhausted(string address)
        {
            var throttle = new OverheadThrottle(shared, IPAddress.Parse(address), time);
            for (var i = 0; i < 256 + 8; i++)
                throttle.Charge(bytes: 0);
            return throttle;
        }
    }
}

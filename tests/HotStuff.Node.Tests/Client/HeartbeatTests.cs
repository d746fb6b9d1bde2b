using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Tests;

public sealed class HeartbeatTests
{
    private readonly ManualRuntime _replica = new();
    private readonly ManualRuntime _client = new();

    [Fact]
    public async Task A_client_replaces_a_connection_that_stays_open_without_heartbeats()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync(options => options with { Runtime = _client });

        await Eventually.Holds(() =>
        {
            _client.Time.Advance(TimeSpan.FromSeconds(2));
            return cluster[0].Listener.Accepted > 1;
        });

        Assert.Equal([1], (await client.SubmitAsync(new byte[] { 1 }).Soon()).Result.ToArray());
    }

    [Fact]
    public async Task A_client_accepts_heartbeats_between_responses()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        await client.QueryAsync(new byte[1]).Soon();

        _replica.Time.Advance(TcpSetup.MaxSilence);
        await client.QueryAsync(new byte[1]).Soon();

        Assert.Equal(1, cluster[0].Listener.Accepted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_client_that_asks_for_heartbeats_gets_them(bool asks)
    {
        await using var cluster = await StartAsync();
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);
        var hello = client.Hello(cluster.Genesis);
        hello.TakesHeartbeats = asks;
        await client.SendAsync(FrameType.Hello, hello);
        await client.ReceiveAsync();
        await client.SendAsync(FrameType.HandoversRequest, new HandoversRequest());
        await client.ReceiveAsync();
        await Eventually.Holds(() => cluster[0].Listener.BytesQueued == 0);

        _replica.Time.Advance(TcpSetup.MaxSilence);
        await client.SendAsync(FrameType.HandoversRequest, new HandoversRequest());

        Assert.Equal(asks ? FrameType.Heartbeat : FrameType.Handovers, (await client.ReceiveAsync())?.Type);
    }

    [Fact]
    public async Task Only_the_time_within_one_read_counts_as_silence()
    {
        await using var silence = new SilenceTimer(_client, CancellationToken.None);
        var token = silence.BeginRead();
        _client.Time.Advance(TcpSetup.MaxSilence);
        silence.EndRead();
        _client.Time.Advance(TimeSpan.FromMinutes(1));
        silence.BeginRead();
        _client.Time.Advance(TcpSetup.MaxSilence);
        Assert.False(token.IsCancellationRequested);

        _client.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(token.IsCancellationRequested);
    }

    private Task<FakeCluster> StartAsync() => FakeCluster.StartAsync(configure: options => options with { Runtime = _replica }, size: 1);

    private sealed class ManualRuntime : HostRuntime
    {
        public override ManualTime Time { get; } = new();
    }
}

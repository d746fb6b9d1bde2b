using Google.Protobuf;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

[Trait("Run", "long")]
public sealed class DefaultChainListenerTests() : ListenerTests(isSigned: true);

[Trait("Run", "long")]
public sealed class UnsignedListenerTests() : ListenerTests(isSigned: false);

public abstract class ListenerTests(bool isSigned)
{
    // A burst of this size quickly fills the operating system's buffers.
    private const int Burst = 20;

    private static readonly byte[] Command = [1, 2, 3];

    public static TheoryData<string, Enum> Malformed => new()
    {
        { "empty frame", ClientDisconnect.BadFrame },
        { "oversized frame", ClientDisconnect.BadFrame },
        { "largest length", ClientDisconnect.BadFrame },
        { "unknown type", ClientDisconnect.BadMessage },
        { "a replica's type", ClientDisconnect.BadMessage },
        { "second hello", ClientDisconnect.BadMessage },
        { "broken protobuf", ClientDisconnect.BadMessage },
        { "short trace context", ClientDisconnect.BadMessage },
        { "trace context of zeros", ClientDisconnect.BadMessage },
        { "not a batch", ClientDisconnect.BadSegment },
        { "trailing byte", ClientDisconnect.BadSegment },
        { "another client's batch", ClientDisconnect.BadSegment },
        { "count beyond the body", ClientDisconnect.BadSegment },
    };

    [Theory]
    [MemberData(nameof(Malformed))]
    public async Task A_malformed_frame_closes_only_its_connection(string what, Enum reason)
    {
        await using var cluster = await StartAsync();
        var listener = cluster[0].Listener;
        using var good = await RawClient.GreetAsync(cluster);
        using var bad = await RawClient.GreetAsync(cluster);

        await bad.SendAsync(Bytes(what, bad, cluster.ListenerOptions(0)));
        await bad.EndAsync();

        await Eventually.Holds(() => listener.Disconnects((ClientDisconnect)reason) == 1, "the counted reason");
        await good.SendAsync(good.Batch(1, Command));
        Assert.Equal(FrameType.Replies, (await good.ReceiveAsync())?.Type);
        // The listener counts the reason before it removes the connection.
        await Eventually.Holds(() => listener.Connections == 1, "only the good connection");
        Assert.False(listener.Failed.IsCompleted);
    }

    [Fact]
    public async Task A_batch_beyond_the_limits_is_rejected_and_the_connection_stays()
    {
        await using var cluster = await StartAsync(
            limits: ChainOptions.Default.Limits with { MaxCommandBytes = 10 }, configure: options => options with { MaxBatchCommands = 3 });
        using var client = await RawClient.GreetAsync(cluster);

        foreach (var batch in new[] { client.Batch(5, Command, new byte[11]), client.Batch(5, Command, Command, Command, Command) })
        {
            await client.SendAsync(batch);
            var rejected = Rejected.Parser.ParseFrom((await client.ReceiveAsync())!.Value.Message);
            Assert.Equal(Rejected.Types.Reason.TooLarge, rejected.Reason);
            Assert.Equal((5UL, (uint)batch.Count), (rejected.FirstSequence, rejected.Count));
        }

        await client.SendAsync(client.Batch(5, new byte[10], Command, Command));
        Assert.Equal(FrameType.Replies, (await client.ReceiveAsync())?.Type);
        Assert.Single(cluster[0].Received);
    }

    [Fact]
    public async Task A_frame_before_the_hello_closes_the_connection()
    {
        await using var cluster = await StartAsync();
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);

        await client.SendAsync(client.Batch(1, Command));

        Assert.Null(await client.ReceiveAsync());
        Assert.Empty(cluster[0].Received);
    }

    [Fact]
    public async Task A_connection_without_a_hello_times_out()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync(configure: options => options with { TimeProvider = time });
        var listener = cluster[0].Listener;
        using var silent = await RawClient.ConnectAsync(listener);
        using var greeted = await RawClient.GreetAsync(cluster);
        await Eventually.Holds(() => listener.Connections == 2, "two connections");

        time.Advance(TimeSpan.FromSeconds(6));

        Assert.Null(await silent.ReceiveAsync());
        await Eventually.Holds(() => listener.Disconnects(ClientDisconnect.NoHello) == 1, "the counted reason");
        await greeted.SendAsync(greeted.Batch(1, Command));
        Assert.Equal(FrameType.Replies, (await greeted.ReceiveAsync())?.Type);
    }

    [Fact]
    public async Task Another_version_of_the_protocol_is_refused()
    {
        await using var cluster = await StartAsync();
        using var client = await RawClient.ConnectAsync(cluster[0].Listener);
        var hello = client.Hello(cluster.Genesis);
        hello.ProtocolVersion = 99;

        await client.SendAsync(FrameType.Hello, hello);

        var refused = Refused.Parser.ParseFrom((await client.ReceiveAsync())!.Value.Message);
        Assert.Equal(Refused.Types.Reason.WrongVersion, refused.Reason);
        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    public async Task Connections_beyond_the_allowed_ones_are_refused_while_all_are_busy()
    {
        await using var cluster = await StartAsync(configure: options => options with { MaxConnections = 2 });
        (cluster[0].Releases, cluster[0].Replies) = (false, false);
        var listener = cluster[0].Listener;
        using var first = await RawClient.GreetAsync(cluster);
        using var second = await RawClient.GreetAsync(cluster);
        await first.SendAsync(first.Batch(1, Command));
        await second.SendAsync(second.Batch(1, Command));
        await Eventually.Holds(() => cluster[0].Received.Count == 2, "both to wait for an answer");
        using var third = await RawClient.ConnectAsync(listener);

        await third.SendAsync(FrameType.Hello, third.Hello(cluster.Genesis));

        var refused = Refused.Parser.ParseFrom((await third.ReceiveAsync())!.Value.Message);
        Assert.Equal(Refused.Types.Reason.TooManyConnections, refused.Reason);
        Assert.Null(await third.ReceiveAsync());
    }

    [Fact]
    public async Task A_full_port_evicts_the_longest_idle_connection_for_a_new_client()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync(
            configure: options => options with { MaxConnections = 2, TimeProvider = time });
        var listener = cluster[0].Listener;
        using var active = await RawClient.GreetAsync(cluster);
        using var silent = await RawClient.GreetAsync(cluster);
        time.Advance(TimeSpan.FromSeconds(2));
        await active.SendAsync(active.Batch(1, Command));
        Assert.Equal(FrameType.Replies, (await active.ReceiveAsync())?.Type);
        time.Advance(TimeSpan.FromSeconds(2));

        using var client = await RawClient.GreetAsync(cluster);

        Assert.Null(await silent.ReceiveAsync());
        await Eventually.Holds(() => listener.Disconnects(ClientDisconnect.MadeRoom) == 1, "the end to be counted");
        foreach (var served in (RawClient[])[client, active])
        {
            await served.SendAsync(served.Batch(2, Command));
            Assert.Equal(FrameType.Replies, (await served.ReceiveAsync())?.Type);
        }
    }

    [PlatformFact(Needs.SecondLoopback)]
    public async Task The_address_with_most_connections_is_evicted_first_and_cannot_evict_others()
    {
        const string Elsewhere = "127.0.0.2";
        var time = new ManualTime();
        await using var cluster = await StartAsync(
            configure: options => options with { MaxConnections = 4, TimeProvider = time });
        (cluster[0].Releases, cluster[0].Replies) = (false, false);
        var listener = cluster[0].Listener;
        var busy = new List<RawClient>();
        for (var i = 1; i <= 4; i++)
        {
            busy.Add(await RawClient.GreetAsync(cluster));
            await busy[^1].SendAsync(busy[^1].Batch(1, Command));
            await Eventually.Holds(() => cluster[0].Received.Count == i, "the commands");
            time.Advance(TimeSpan.FromSeconds(1));
        }

        using var other = await RawClient.GreetAsync(cluster, Elsewhere);

        Assert.Null(await busy[0].ReceiveAsync());
        time.Advance(TimeSpan.FromMinutes(1));
        using var further = await RawClient.ConnectAsync(listener);
        await further.SendAsync(FrameType.Hello, further.Hello(cluster.Genesis));
        Assert.Equal(FrameType.Refused, (await further.ReceiveAsync())?.Type);
        await Eventually.Holds(() => listener.Disconnects(ClientDisconnect.MadeRoom) == 1, "the end to be counted");
        busy.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_disconnected()
    {
        await using var cluster = await StartAsync(configure: options => options with { MaxQueuedBytes = 256 * 1024 });
        var listener = cluster[0].Listener;
        using var slow = await RawClient.GreetAsync(cluster);
        var results = Results.Of(slow.Batch(1, new byte[64 * 1024]), command => command);

        await Eventually.Holds(
            () =>
            {
                for (var i = 0; i < Burst; i++)
                    cluster[0].ReplyToAll(results);
                return listener.Disconnects(ClientDisconnect.SlowReader) > 0;
            },
            "the one that does not read to be disconnected");
        Assert.False(listener.Failed.IsCompleted);
    }

    [Fact]
    public async Task A_client_that_reads_nothing_for_half_a_minute_is_disconnected()
    {
        var time = new ManualTime();
        await using var cluster = await StartAsync(configure: options => options with { TimeProvider = time });
        var listener = cluster[0].Listener;
        using var slow = await RawClient.GreetAsync(cluster);
        using var idle = await RawClient.GreetAsync(cluster);
        var results = Results.Of(slow.Batch(1, new byte[60 * 1024]), command => command);
        for (var i = 0; i < 400; i++)
            cluster[0].Reply(slow.ClientId, results);

        await Eventually.Holds(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(40));
                return listener.Disconnects(ClientDisconnect.SlowReader) > 0;
            },
            "the one that does not read to be disconnected");

        await idle.SendAsync(idle.Batch(1, Command));
        Assert.Equal(FrameType.Replies, (await idle.ReceiveAsync())?.Type);
    }

    [Fact]
    public async Task The_total_send_queue_is_bounded_and_the_slowest_client_is_disconnected_first()
    {
        const int Most = 16 * 1024 * 1024;
        await using var cluster = await StartAsync(configure: options => options with { MaxQueuedBytesInAll = Most });
        var listener = cluster[0].Listener;
        using var slower = await RawClient.GreetAsync(cluster);
        using var slow = await RawClient.GreetAsync(cluster);
        var results = Results.Of(slow.Batch(1, new byte[60 * 1024]), command => command);
        for (var i = 0; i < 100; i++)
            cluster[0].Reply(slow.ClientId, results);

        await Eventually.Holds(
            () =>
            {
                for (var i = 0; i < Burst; i++)
                    cluster[0].Reply(slower.ClientId, results);
                return listener.Disconnects(ClientDisconnect.SlowReader) > 0;
            },
            "the slower one to be disconnected");

        await Eventually.Holds(() => listener.Connections == 1, "one connection");
        for (var i = 0; i < 100; i++)
            Assert.Equal(FrameType.Replies, (await slow.ReceiveAsync())?.Type);
    }

    [Fact]
    public async Task A_connection_is_read_no_further_than_its_window_until_batches_are_released()
    {
        await using var cluster = await StartAsync(limits: ChainOptions.Default.Limits with { ClientWindow = 4 });
        cluster[0].Releases = false;
        using var client = await RawClient.GreetAsync(cluster);
        for (var first = 1; first <= 9; first += 2)
            await client.SendAsync(client.Batch(first, Command, Command));

        // Two batches fill the window; their replies show that both were handed over.
        Assert.Equal(FrameType.Replies, (await client.ReceiveAsync())?.Type);
        Assert.Equal(FrameType.Replies, (await client.ReceiveAsync())?.Type);
        Assert.Equal(2, cluster[0].Received.Count);

        for (var released = 0; released < 3; released++)
        {
            cluster[0].Release(cluster[0].Received.ElementAt(released));
            Assert.Equal(FrameType.Replies, (await client.ReceiveAsync())?.Type);
            Assert.Equal(3 + released, cluster[0].Received.Count);
        }
    }

    private Task<FakeCluster> StartAsync(ProtocolLimits? limits = null, Func<ClientListenerOptions, ClientListenerOptions>? configure = null) =>
        FakeCluster.StartAsync(limits: limits, configure: configure, isSigned: isSigned);

    private static byte[] Bytes(string what, RawClient client, ClientListenerOptions options)
    {
        var batch = client.Batch(1, Command).Encoded.ToArray();
        return what switch
        {
            "empty frame" => [0, 0, 0, 0],
            "oversized frame" => Submit(new byte[Math.Max(options.MaxBatchBytes, options.CurrentLimits.MaxCommandBytes) + 1000]),
            "largest length" => [0xff, 0xff, 0xff, 0xff, (byte)FrameType.Submit],
            "unknown type" => [0, 0, 0, 1, 200],
            "a replica's type" => RawClient.Encode(FrameType.Welcome, new Welcome { Replica = 1 }),
            "second hello" => RawClient.Encode(FrameType.Hello, client.Hello(options.Committee.Chain)),
            "broken protobuf" => [0, 0, 0, 3, (byte)FrameType.Submit, 0x0a, 0x7f],
            "short trace context" => RawClient.Encode(FrameType.Submit, new Submit { TraceParent = ByteString.CopyFrom(1, 2, 3) }),
            "trace context of zeros" => RawClient.Encode(FrameType.Submit, new Submit { TraceParent = ByteString.CopyFrom(new byte[24]) }),
            "not a batch" => Submit(new byte[100]),
            "trailing byte" => Submit([.. batch, 0]),
            "another client's batch" => Submit(CommandBatch.Create(new ClientId(1), 1, [Command]).Encoded.ToArray()),
            "count beyond the body" => Submit([.. batch[..24], 0x7f, 0xff, 0xff, 0xff, .. batch[28..]]),
            _ => throw new ArgumentOutOfRangeException(nameof(what), what, "no such case"),
        };

        static byte[] Submit(byte[] bytes) => RawClient.Encode(FrameType.Submit, new Submit { Batch = ByteString.CopyFrom(bytes) });
    }
}

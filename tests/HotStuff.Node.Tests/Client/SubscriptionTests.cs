using System.Collections.Concurrent;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>Each test starts with a poller that has read up to height 7, and has subscribed at all four replicas.</summary>
[Trait("Run", "long")]
public sealed class SubscriptionTests : IAsyncLifetime
{
    private static readonly byte[] Topic = [1];
    private static readonly PageStart Start = new(Epoch.Genesis, Digest.Of(Topic), new Height(7));

    private readonly ManualTime _time = new();
    private readonly ConcurrentDictionary<int, Subscriber> _subscribers = new();
    private FakeCluster _cluster = null!;
    private HotStuffClient _client = null!;
    private ChainPoller _poller = null!;

    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync(isSigned: true, configure: options =>
            options with { Subscribed = subscriber => _subscribers[options.Replica.Index] = subscriber });
        _client = await _cluster.ConnectToAllAsync(options => options with { TimeProvider = _time });
        _poller = new ChainPoller(_client) { Topic = Topic };
        await NextAsync();
        await NextAsync();
        await DrainAsync();
        foreach (var replica in _cluster.Replicas)
            replica.OnQuery = query => (new Height(100), query);
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Pages_are_accepted_in_order_once_f_plus_1_replicas_have_pushed_them()
    {
        await PushAsync([0], () => Page(Start, 8), () => Page(Start, 8));
        await PushAsync([1, 2], () => Page(Start, 9), () => Page(Start with { After = new Height(9) }, 12));

        Assert.Equal(["pushed 9", "pushed 12"], [await NextAsync(), await NextAsync()]);
    }

    [Fact]
    public async Task Pages_are_also_pushed_to_a_poller_behind_a_wrapper()
    {
        _poller = new ChainPoller(Typed.Tests.Wrapper.Around(_client)) { Topic = Topic };
        await NextAsync();
        await NextAsync();
        await DrainAsync();
        foreach (var replica in _cluster.Replicas)
            replica.OnQuery = query => (new Height(200), query);

        await PushAsync([0, 1], () => Page(Start with { After = new Height(100) }, 105));

        Assert.Equal("pushed 105", await NextAsync());
    }

    [Theory]
    [InlineData("epoch")]
    [InlineData("topic")]
    [InlineData("start")]
    [InlineData("session")]
    [InlineData("signer")]
    public async Task A_replayed_page_with_a_mismatched_field_is_ignored(string part)
    {
        var ofFirstSigner = Page(Start, 9);
        await PushAsync([0, 1], () => part switch
        {
            "epoch" => Page(Start with { Epoch = new Epoch(1) }, 9),
            "topic" => Page(Start with { Topic = default }, 9),
            "start" => Page(Start with { After = new Height(8) }, 9),
            "session" => new SignablePage(Start, new Height(9), default, new ClientId(5)),
            _ => ofFirstSigner,
        });
        _time.Advance(Frame.SubscriptionLifetime);

        Assert.Equal("asked 8", await NextAsync());
    }

    [Fact]
    public async Task The_client_asks_at_once_when_f_plus_1_replicas_decline()
    {
        await PushAsync([0, 1], () => null);

        Assert.Equal("asked 8", await NextAsync());
    }

    [Fact]
    public async Task A_subscription_is_renewed_with_a_query_that_waits_for_no_block()
    {
        _time.Advance(Frame.SubscriptionLifetime);
        Assert.Equal("asked 7", await NextAsync());
        await DrainAsync();

        await PushAsync([2, 3], () => Page(Start, 9));
        Assert.Equal("pushed 9", await NextAsync());
    }

    [Fact]
    public async Task After_a_failed_query_no_pushed_page_skips_its_blocks()
    {
        await PushAsync([0, 1], () => Page(Start, 9));
        await Assert.ThrowsAsync<IOException>(() => _poller.NextAsync(_ => throw new IOException(), hasMore: true, CancellationToken.None));

        Assert.Equal("asked 8", await NextAsync());
    }

    [Fact]
    public async Task A_reader_that_falls_behind_the_buffer_continues_with_queries()
    {
        foreach (var height in new[] { 8, 9 })
        {
            var start = Start with { After = new Height(height - 1) };
            await PushAsync([0, 1], () => new SignablePage(start, new Height(height), new byte[Subscription.MaxBytes / 2], filteredFor: null));
        }

        Assert.Equal(["pushed 8", "asked 9"], [await NextAsync(), await NextAsync()]);
    }

    private static SignablePage Page(PageStart start, long height) => new(start, new Height(height), "page"u8.ToArray(), filteredFor: null);

    private async Task<string> NextAsync()
    {
        await _poller.NextAsync(_ => Topic, hasMore: false, CancellationToken.None).Soon();
        return $"{(_poller.IsPushed ? "pushed" : "asked")} {_poller.UpTo.Number}";
    }

    /// <summary>Each replica needs a page of its own, because a page keeps its first signature.</summary>
    private Task PushAsync(int[] replicas, params Func<SignablePage?>[] pages)
    {
        foreach (var subscriber in replicas.Select(replica => _subscribers[replica]))
        {
            foreach (var page in pages)
                subscriber.Push(page());
        }

        return DrainAsync();
    }

    // Each connection keeps its order, so all earlier frames have arrived after this round trip.
    private async Task DrainAsync() => await _client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon();
}

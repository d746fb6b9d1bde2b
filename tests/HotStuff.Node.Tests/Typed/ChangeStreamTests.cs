using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text.Json;
using HotStuff.Hosting;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class ChangeStreamTests
{
    private readonly InMemoryClient _chain = new(new Old.Shop());
    private readonly ManualTime _time = new();

    [Fact]
    public async Task Streams_from_the_past_and_from_now_get_each_change_once_and_in_order()
    {
        await using var host = await WebHost.StartAsync(_chain);
        await StockAsync(3);
        using var fromNow = await Events.OpenAsync(host, lastEventId: "");
        using var fromPast = await Events.OpenAsync(host, await PositionAsync(1));

        Assert.Equal([2, 3], await fromPast.NumbersAsync(2));
        await StockAsync(2);

        Assert.Equal([4, 5], await fromPast.NumbersAsync(2));
        Assert.Equal([4, 5], await fromNow.NumbersAsync(2));
    }

    [Fact]
    public async Task A_replica_that_reports_an_old_height_cannot_move_the_start_of_a_stream()
    {
        await using var host = await WebHost.StartAsync(new Switchable(_chain) { HasLiar = true });
        await StockAsync(2);

        using var events = await Events.OpenAsync(host);

        Assert.StartsWith("id: 2-", await events.LineAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_query_feeds_all_streams_of_a_host()
    {
        var client = new Switchable(_chain);
        await using var host = await WebHost.StartAsync(client);
        var streams = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => Events.OpenAsync(host, "0")));
        await StockAsync(1);
        await Task.WhenAll(streams.Select(stream => stream.NumbersAsync(1)));
        var pages = client.Pages;

        await StockAsync(1);

        Assert.All(await Task.WhenAll(streams.Select(stream => stream.NumbersAsync(1))), numbers => Assert.Equal([2], numbers));
        Assert.Equal(pages + 1, client.Pages);
        Array.ForEach(streams, stream => stream.Dispose());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public async Task A_stream_passes_a_proxy_and_has_an_id_before_its_first_event(int format)
    {
        _chain.TypedFormat = format;
        await using var host = await WebHost.StartAsync(_chain, _time);
        await StockAsync(2);
        var last = await new TypedClient(_chain).ChangesAsync(after: 1).FirstAsync().Soon();

        using var events = await Events.OpenAsync(host);

        Assert.Equal(["no"], events.Response.Headers.GetValues("X-Accel-Buffering"));
        Assert.Equal($"id: {last.Position}", await events.LineAsync());
        Assert.Equal(":", await PassTimeAsync(events.LineAsync()));
    }

    [Theory]
    [InlineData("?positionEvents=true", "feed-position 0, Stock 1, feed-position 1")]
    [InlineData("", "Stock 1")]
    public async Task Positions_come_in_events_with_data_only_on_request(string query, string expected)
    {
        await using var host = await WebHost.StartAsync(_chain);
        host.Http.DefaultRequestHeaders.Add("Accept", "text/event-stream");
        host.Http.DefaultRequestHeaders.CacheControl = new() { NoCache = true };
        await using var stream = await host.Http.GetStreamAsync(new Uri($"/changes{query}", UriKind.Relative));

        await StockAsync(1);

        var events = await SseParser.Create(stream).EnumerateAsync().Take(expected.Split(',').Length).ToListAsync().Soon();
        Assert.Equal(expected, string.Join(", ", events.Select(item => $"{item.EventType} {item.EventId?.Split('-')[0]}")));
    }

    [Fact]
    public async Task A_stream_that_opens_during_an_outage_gets_status_200_and_its_changes_afterwards()
    {
        var client = new Switchable(_chain) { Chain = null };
        await using var host = await WebHost.StartAsync(client, _time);
        await StockAsync(2);

        using var events = await PassTimeAsync(Events.OpenAsync(host, await PositionAsync(1)));
        client.Chain = _chain;

        Assert.Equal(HttpStatusCode.OK, events.Response.StatusCode);
        Assert.Equal([2], await events.NumbersAsync(1));
    }

    [Fact]
    public async Task A_restore_ends_a_stream_and_its_reconnect_gets_410()
    {
        var client = new Switchable(_chain);
        await using var host = await WebHost.StartAsync(client);
        using var events = await Events.OpenAsync(host, "0");
        await StockAsync(1);
        await events.NumbersAsync(1);
        var position = events.LastId;
        var restored = new InMemoryClient(new Old.Shop());
        await new TypedClient(restored).SendAsync(new Old.Stock("jam", 1));

        client.Chain = restored;

        Assert.Equal("event: feed-error", await events.LineAsync());
        using var again = await Events.OpenAsync(host, position);
        Assert.Equal(HttpStatusCode.Gone, again.Response.StatusCode);
        Assert.Contains("\"code\":\"OtherHistory\"", await again.LineAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stream_resumes_at_a_position_that_was_issued_under_another_filter()
    {
        var chain = new InMemoryClient(new Members.Accounts());
        await using var host = await WebHost.StartAsync(chain.As("alpha"), types: new Members.Accounts());
        using var other = await Events.OpenAsync(host);
        await new TypedClient(chain.As("beta")).SendAsync(new Members.Open("b"));
        await new TypedClient(chain.As("beta")).SendAsync(new Members.Open("c"));
        await other.NumbersAsync(2);
        var unfiltered = await new TypedClient(chain).ChangesAsync(after: 0).FirstAsync().Soon();

        using var events = await Events.OpenAsync(host, unfiltered.Position.ToString());

        Assert.Equal([2], await events.NumbersAsync(1));
    }

    [Fact]
    public async Task A_command_with_line_breaks_stays_one_event_with_its_rows()
    {
        await using var host = await WebHost.StartAsync(_chain);
        var deadline = TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds();
        await _chain.SubmitAsync(Machines.Command(1, "Stock", "{\"item\":\"tea\",\r\n\n\"count\":1}", deadline));

        using var events = await Events.OpenAsync(host, "0");

        Assert.Equal("event: Stock", await events.LineAsync());
        var data = JsonElement.Parse((await events.LineAsync())!["data: ".Length..]);
        Assert.Equal("tea", data.GetProperty("rows")[0].GetProperty("key").GetString());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public async Task Every_event_has_its_position_as_its_id_so_a_reconnect_within_a_page_names_the_history(int format)
    {
        _chain.TypedFormat = format;
        await using var host = await WebHost.StartAsync(_chain);
        await StockAsync(2);

        using var events = await Events.OpenAsync(host, "0");

        Assert.Equal("event: Stock", await events.LineAsync());
        var data = JsonElement.Parse((await events.LineAsync())!["data: ".Length..]);
        Assert.Equal((1, await PositionAsync(1)), (data.GetProperty("number").GetInt32(), data.GetProperty("position").GetString()));
        Assert.Equal($"id: {await PositionAsync(1)}", await events.LineAsync());
    }

    [Fact]
    public async Task A_plain_number_starts_a_stream_only_as_afterNumber_which_gives_the_position_first()
    {
        await using var host = await WebHost.StartAsync(_chain);
        await StockAsync(2);

        using var byHeader = await Events.OpenAsync(host, "1");
        using var byParameter = await Events.OpenAsync(host, query: "?after=1");
        using var converted = await Events.OpenAsync(host, query: "?afterNumber=1");
        using var reconnected = await Events.OpenAsync(host, "0", "?afterNumber=1");

        Assert.All([byHeader, byParameter], events => Assert.Equal(HttpStatusCode.BadRequest, events.Response.StatusCode));
        Assert.Contains("afterNumber", await byHeader.LineAsync(), StringComparison.Ordinal);
        Assert.Equal($"id: {await PositionAsync(1)}", await converted.LineAsync());
        Assert.Equal([2], await converted.NumbersAsync(1));
        Assert.Equal([1], await reconnected.NumbersAsync(1));
    }

    [Fact]
    public async Task A_stream_above_the_limit_is_told_to_reconnect_later()
    {
        await using var host = await WebHost.StartAsync(_chain, maxStreams: 1);
        using var first = await Events.OpenAsync(host);

        using var second = await Events.OpenAsync(host);

        Assert.Equal(HttpStatusCode.OK, second.Response.StatusCode);
        Assert.Equal(": too many streams (limit 1, HotStuffClient:MaxStreams)", await second.LineAsync());
        Assert.Equal(("retry: 10000", null), (await second.LineAsync(), await second.LineAsync()));
    }

    [Fact]
    public void One_address_cannot_take_all_streams_and_stalled_streams_cannot_take_all_memory()
    {
        using var limits = new StreamLimits(maxStreams: 4);
        var streams = Enumerable.Range(0, 8).Select(_ => new CancellationTokenSource()).ToList();

        var added = streams.Select((stream, i) => limits.TryAdd(new IPAddress(i < 5 ? 1 : 2), stream)).ToList();

        Assert.Equal([true, true, true, true, false, true, true, false], added);
        Assert.Equal(2, streams.Count(stream => stream.IsCancellationRequested));

        streams[5..].ForEach(stream => limits.Hold(stream, 30 * 1024 * 1024));
        Assert.Equal([true, false, false], streams[5..].Select(stream => stream.IsCancellationRequested));
        streams.ForEach(stream => stream.Dispose());
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_queries_of_one_address_do_not_delay_those_of_another()
    {
        using var slots = new QuerySlots();
        var answer = new TaskCompletionSource<int>();
        var crowd = Enumerable.Range(0, 100).Select(_ => slots.RunAsync(new IPAddress(1), () => answer.Task, default)).ToList();

        var other = slots.RunAsync(new IPAddress(2), () => Task.FromResult(2), default);

        Assert.True(other.IsCompletedSuccessfully);
        answer.SetResult(1);
        Assert.Equal(100, (await Task.WhenAll(crowd).Soon()).Sum());
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(10, 16)]
    public async Task Queries_above_the_limits_wait_until_a_slot_is_free_or_they_are_cancelled(int addresses, int limit)
    {
        using var slots = new QuerySlots();
        using var leaving = new CancellationTokenSource();
        var (answer, started) = (new TaskCompletionSource<int>(), 0);
        var crowd = Enumerable.Range(0, 30).Select(i => slots.RunAsync(new IPAddress(i % addresses), QueryAsync, default)).ToList();
        var cancelled = slots.RunAsync(new IPAddress(0), QueryAsync, leaving.Token);

        Assert.Equal(limit, started);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.Soon());
        answer.SetResult(1);
        await Task.WhenAll(crowd).Soon();
        Assert.Equal(30, started);

        Task<int> QueryAsync()
        {
            Interlocked.Increment(ref started);
            return answer.Task;
        }
    }

    [Fact]
    public async Task Streams_that_open_while_a_command_finds_the_end_of_the_feed_share_the_next_command()
    {
        var committed = new TaskCompletionSource();
        var client = new Switchable(_chain) { Commit = committed.Task };
        var feed = SharedFeed.Join(client, new FeedJson(new Old.Shop()));
        await Eventually.Holds(() => client.Commands == 1);

        var opening = Enumerable.Range(0, 100).Select(_ => feed.OpenAtEndAsync(default)).ToList();
        committed.SetResult();

        Assert.Equal(100, (await Task.WhenAll(opening).Soon()).Distinct().Count());
        Assert.Equal(2, client.Commands);
        feed.Leave();
    }

    [Fact]
    public async Task A_subscriber_that_reconnects_within_the_shared_pages_needs_no_query()
    {
        var client = new Switchable(_chain);
        await using var host = await WebHost.StartAsync(client);
        using var first = await Events.OpenAsync(host);
        await StockAsync(2);
        await first.NumbersAsync(2);
        var position = (await new TypedClient(_chain).ChangesAsync(after: 0).FirstAsync().Soon()).Position;
        using var foreign = await Events.OpenAsync(host, new ChangePosition(1, position.History ^ 2).ToString());
        Assert.Equal(HttpStatusCode.Gone, foreign.Response.StatusCode);

        client.Chain = null;
        using var again = await Events.OpenAsync(host, position.ToString());

        Assert.Equal("event: Stock", await again.LineAsync());
        Assert.Equal([2], await again.NumbersAsync(1));
    }

    [PlatformFact(Needs.Linux)]
    public async Task The_kernel_buffers_little_for_a_subscriber_that_does_not_read()
    {
        await using var host = await WebHost.StartAsync(_chain);

        using var events = await Events.OpenAsync(host);

        const int NotSentLowWater = 25;
        var bytes = new byte[4];
        host.LastSocket!.GetRawSocketOption((int)ProtocolType.Tcp, NotSentLowWater, bytes);
        Assert.Equal(64 * 1024, BitConverter.ToInt32(bytes));
    }

    private async Task<string> PositionAsync(int number) =>
        (await new TypedClient(_chain).ChangesAsync().Skip(number - 1).FirstAsync().Soon()).Position.ToString();

    private async Task StockAsync(int times)
    {
        for (var i = 0; i < times; i++)
            await new TypedClient(_chain).SendAsync(new Old.Stock("tea", 1));
    }

    /// <summary>The server sets its timer at a moment that the test cannot see.</summary>
    private async Task<T> PassTimeAsync<T>(Task<T> task)
    {
        await Eventually.Holds(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(15));
            return task.IsCompleted;
        });
        return await task;
    }

    private sealed class Events(HttpResponseMessage response, StreamReader reader) : IDisposable
    {
        public HttpResponseMessage Response => response;

        public string LastId { get; private set; } = "";

        public static async Task<Events> OpenAsync(WebHost host, string? lastEventId = null, string query = "")
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"/changes{query}");
            if (lastEventId is not null)
                request.Headers.TryAddWithoutValidation("Last-Event-ID", lastEventId);
            var response = await host.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            return new Events(response, new StreamReader(await response.Content.ReadAsStreamAsync()));
        }

        /// <summary>The next line that is not empty; null at the end.</summary>
        public async Task<string?> LineAsync() => await reader.ReadLineAsync().Soon() is var line && line?.Length == 0 ? await LineAsync() : line;

        public async Task<List<long>> NumbersAsync(int count)
        {
            var numbers = new List<long>();
            while (numbers.Count < count)
            {
                if (!(await LineAsync())!.StartsWith("data: ", StringComparison.Ordinal))
                    continue;
                LastId = (await LineAsync())!["id: ".Length..];
                numbers.Add(ChangePosition.Parse(LastId).Number);
            }

            return numbers;
        }

        public void Dispose()
        {
            reader.Dispose();
            response.Dispose();
        }
    }
}

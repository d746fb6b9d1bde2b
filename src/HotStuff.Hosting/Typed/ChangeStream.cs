using System.Text;
using System.Text.Json;
using HotStuff.Client;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>One subscriber's stream of server-sent events.</summary>
/// <remarks>A browser never reconnects after a status other than 200. So only permanent errors get one.</remarks>
internal sealed class ChangeStream(
    HttpContext http, CallerAddress address, StreamLimits limits, bool hasPositionEvents, CancellationTokenSource end)
{
    // The server copies what is written, so a stalled subscriber holds only this much beyond the server's own buffer.
    private const int SliceBytes = 16 * 1024;

    // A proxy closes a silent stream: nginx after 60 s.
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(15);

    // How long the status waits for the check of the subscriber's position.
    private static readonly TimeSpan MaxCheck = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxWrite = TimeSpan.FromSeconds(60);

    private static readonly byte[] NoEvent = "\n"u8.ToArray();
    private static readonly byte[] PositionEvent = "event: feed-position\ndata: {}\n\n"u8.ToArray();

    // Some libraries ignore an id without data. Others take each event for a change, and their headers do not tell them apart.
    private readonly byte[] _afterId = hasPositionEvents ? PositionEvent : NoEvent;
    private readonly IHotStuffClient _client = http.RequestServices.GetRequiredService<TypedClient>().Client;
    private readonly TimeProvider _time = http.RequestServices.GetService<TimeProvider>() ?? TimeProvider.System;
    private readonly CancellationToken _ended = end.Token;

    public static async Task ServeAsync(HttpContext http, string? parameter, bool hasPositionEvents, StreamLimits limits)
    {
        var given = http.Request.Headers["Last-Event-ID"].Append(parameter).FirstOrDefault(one => one?.Length > 0);
        var after = default(ChangePosition);
        if (given is not null && !ChangePosition.TryParse(given, out after))
        {
            const string Detail = "Last-Event-ID and after must be the position or number of a change, or 0";
            await CommandProblems.Of(400, "BadNumber", Detail).ExecuteAsync(http);
            return;
        }

        // An open stream would delay the host's shutdown.
        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        CallerAddress address = http.Connection.RemoteIpAddress;
        var stream = new ChangeStream(http, address, limits, hasPositionEvents, end);
        try
        {
            await (limits.TryAdd(address, end) ? stream.RunAsync(given is null ? null : after) : stream.TurnAwayAsync());
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The subscriber has disconnected or stalled, or the host is stopping. Even an empty response must let a browser reconnect.
            stream.SetHeaders();
        }
        finally
        {
            limits.Remove(address, end);
        }
    }

    private Task TurnAwayAsync() => WriteAsync(
        Encoding.ASCII.GetBytes($": too many streams (limit {limits.MaxStreams}, {ClientSection.Name}:MaxStreams)\nretry: 10000\n\n"));

    private async Task RunAsync(ChangePosition? after)
    {
        // The kernel would buffer megabytes for each subscriber that does not read. Once its memory for TCP is used up, it slows down
        // every connection of the machine, including those between replicas.
        if (http.Features.Get<IConnectionSocketFeature>() is { } connection)
        {
            TcpSetup.KeepLittleUnsent(connection.Socket);
            TcpSetup.Apply(connection.Socket);
        }

        var feed = SharedFeed.Join(_client);
        try
        {
            var opening = after is { } position
                ? limits.Opening.RunAsync(address, () => feed.OpenAfterAsync(position, _ended), _ended)
                : feed.OpenAtEndAsync(_ended);
            await KeepAliveAsync(opening, MaxCheck);
            var reader = await opening;
            // A subscriber that has named no position needs one to reconnect with.
            await (after is null && reader.Position is { } start
                ? WriteAsync(EventPage.IdOf(start, _client), _afterId)
                : WriteAsync(ReadOnlyMemory<byte>.Empty));
            await FollowAsync(feed, reader);
        }
        catch (HotStuffException exception) when (Problems.Of<RefusalKind>(exception, _ => 409) is { } problem)
        {
            await (http.Response.HasStarted
                ? WriteAsync(Encoding.UTF8.GetBytes($"event: feed-error\ndata: {JsonSerializer.Serialize(problem.ProblemDetails)}\n\n"))
                : problem.ExecuteAsync(http));
        }
        finally
        {
            feed.Leave();
        }
    }

    private async Task FollowAsync(SharedFeed feed, ChangeReader own)
    {
        var position = own.Position;
        while (true)
        {
            var (page, changed) = position is { } known ? feed.FindAfter(known) : default;
            if (changed is not null)
            {
                await KeepAliveAsync(changed, Heartbeat);
                continue;
            }

            if (page is not null)
            {
                await WriteAsync(page.TextAfter(position!.Value.Number), _afterId);
            }
            else
            {
                own = own.Position == position ? own : ChangeReader.After(_client, position!.Value);
                page = await CatchUpAsync(own, mayWait: position is null || !feed.KnowsItsStart);
            }

            position = page.Last;
        }
    }

    /// <summary>
    /// Reads and writes a page that the shared feed does not have. Replicas of data format 3 cannot tell the feed where it starts, so until
    /// their next change each stream waits for it alone.
    /// </summary>
    private async Task<EventPage> CatchUpAsync(ChangeReader own, bool mayWait)
    {
        async Task<EventPage> ReadAsync()
        {
            var read = new EventPage(await own.NextAsync(_ended), _client);
            limits.Hold(end, read.Text.Length);
            return read;
        }

        var reading = mayWait ? ReadAsync() : limits.CatchingUp.RunAsync(address, ReadAsync, _ended);
        await KeepAliveAsync(reading, Heartbeat);
        var page = await reading;
        await WriteAsync(page.Text, _afterId);
        limits.Release(end);
        return page;
    }

    /// <summary>Awaits a task, and writes comments meanwhile.</summary>
    private async Task KeepAliveAsync(Task task, TimeSpan firstAfter)
    {
        for (var wait = firstAfter; ; wait = Heartbeat)
        {
            await task.WaitAsync(wait, _time, _ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _ended.ThrowIfCancellationRequested();
            if (task.IsCompleted)
                break;
            await WriteAsync(":\n\n"u8.ToArray());
        }

        await task;
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> text, ReadOnlyMemory<byte> ending = default)
    {
        SetHeaders();
        end.CancelAfter(MaxWrite);
        for (; !text.IsEmpty; text = text[Math.Min(SliceBytes, text.Length)..])
            await http.Response.Body.WriteAsync(text[..Math.Min(SliceBytes, text.Length)], _ended);
        await http.Response.Body.WriteAsync(ending, _ended);
        await http.Response.Body.FlushAsync(_ended);
        end.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    private void SetHeaders()
    {
        if (http.Response.HasStarted)
            return;
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers.CacheControl = "no-cache,no-store";
        // Otherwise nginx, and compression in this host, would hold events in their buffers.
        http.Response.Headers["X-Accel-Buffering"] = "no";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
    }
}

using HotStuff.Client;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Hosting;

/// <summary>One subscriber's stream of changes.</summary>
internal sealed class ChangeStream(EventStream events, StreamLimits limits, bool hasPositionEvents)
{
    private static readonly byte[] NoEvent = "\n"u8.ToArray();
    private static readonly byte[] PositionEvent = "event: feed-position\ndata: {}\n\n"u8.ToArray();

    // Some libraries ignore an id without data. Others take each event for a change, and their headers do not tell them apart.
    private readonly byte[] _afterId = hasPositionEvents ? PositionEvent : NoEvent;
    private readonly IHotStuffClient _client = events.Client;
    private readonly CancellationToken _ended = events.Ended;

    public static Task ServeAsync(HttpContext http, string? parameter, bool hasPositionEvents, StreamLimits limits)
    {
        var given = EventStream.PositionIn(http, parameter);
        var after = default(ChangePosition);
        if (given is not null && !ChangePosition.TryParse(given, out after))
        {
            const string Detail = "Last-Event-ID and after must be the position or number of a change, or 0";
            return CommandProblems.Of(400, "BadNumber", Detail).ExecuteAsync(http);
        }

        return EventStream.ServeAsync(
            http, limits, events => new ChangeStream(events, limits, hasPositionEvents).RunAsync(given is null ? null : after));
    }

    private async Task RunAsync(ChangePosition? after)
    {
        var feed = SharedFeed.Join(_client);
        try
        {
            var opening = after is { } position
                ? limits.Opening.RunAsync(events.Address, () => feed.OpenAfterAsync(position, _ended), _ended)
                : feed.OpenAtEndAsync(_ended);
            await events.KeepAliveAsync(opening);
            var reader = await opening;
            // A subscriber that has named no position needs one to reconnect with.
            await (after is null && reader.Position is { } start
                ? events.WriteAsync(EventPage.IdOf(start, _client), _afterId)
                : events.WriteAsync(ReadOnlyMemory<byte>.Empty));
            await FollowAsync(feed, reader);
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
                await events.KeepAliveAsync(changed);
                continue;
            }

            if (page is not null)
            {
                await events.WriteAsync(page.TextAfter(position!.Value.Number), _afterId);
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
    /// Reads and writes a page that the shared feed does not have. Replicas of version 0.2.0 cannot tell the feed where it starts, so until
    /// their next change each stream waits for it alone.
    /// </summary>
    private async Task<EventPage> CatchUpAsync(ChangeReader own, bool mayWait)
    {
        async Task<EventPage> ReadAsync()
        {
            var read = new EventPage(await own.NextAsync(_ended), _client);
            events.Hold(read.Text.Length);
            return read;
        }

        var reading = mayWait ? ReadAsync() : limits.CatchingUp.RunAsync(events.Address, ReadAsync, _ended);
        await events.KeepAliveAsync(reading);
        var page = await reading;
        await events.WriteAsync(page.Text, _afterId);
        events.Release();
        return page;
    }
}

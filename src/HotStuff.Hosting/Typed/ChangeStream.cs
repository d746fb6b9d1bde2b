using System.Text;
using HotStuff.Client;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Hosting;

/// <summary>One subscriber's stream of changes.</summary>
internal sealed class ChangeStream(EventStream events, StreamLimits limits, bool hasPositionEvents)
{
    private readonly IHotStuffClient _client = events.Client;
    private readonly CancellationToken _ended = events.Ended;

    public static Task ServeAsync(HttpContext http, string? parameter, long? afterNumber, bool hasPositionEvents, StreamLimits limits)
    {
        var given = EventStream.PositionIn(http, parameter);
        var after = default(ChangePosition);
        if (given is null ? afterNumber < 0 : !ChangePosition.TryParse(given, out after))
        {
            const string Detail = "Last-Event-ID and after must be the position of a change, or 0. A plain number does not identify the "
                + "history: pass it once as afterNumber, and store the positions from then on";
            return CommandProblems.Of(400, "BadNumber", Detail).ExecuteAsync(http);
        }

        return EventStream.ServeAsync(http, limits, events =>
            new ChangeStream(events, limits, hasPositionEvents).RunAsync(given is null ? null : after, afterNumber));
    }

    // Some libraries ignore an id without data. Others take each event for a change, and their headers do not tell them apart.
    private byte[] IdOf(ChangePosition position) =>
        Encoding.ASCII.GetBytes($"id: {position}\n{(hasPositionEvents ? "event: feed-position\ndata: {}\n" : "")}\n");

    private Task WriteAsync(ReadOnlyMemory<byte> text, EventPage page) => events.WriteAsync(text, hasPositionEvents ? IdOf(page.Last) : []);

    private async Task RunAsync(ChangePosition? after, long? afterNumber)
    {
        var feed = SharedFeed.Join(_client, events.Json);
        try
        {
            var opening = after is not null || afterNumber is not null
                ? limits.Opening.RunAsync(events.Address, OpenAfterAsync, _ended)
                : feed.OpenAtEndAsync(_ended);
            await events.KeepAliveAsync(opening);
            var reader = await opening;
            // A subscriber that has named no position needs one to reconnect with.
            await events.WriteAsync(after is null ? IdOf(reader.Position) : []);
            await FollowAsync(feed, reader);
        }
        finally
        {
            feed.Leave();
        }

        async Task<ChangeReader> OpenAfterAsync() =>
            await feed.OpenAfterAsync(after ?? await new TypedClient(_client).PositionOfAsync(afterNumber!.Value, _ended), _ended);
    }

    private async Task FollowAsync(SharedFeed feed, ChangeReader own)
    {
        var position = own.Position;
        while (true)
        {
            var (page, changed) = feed.FindAfter(position);
            if (changed is not null)
            {
                await events.KeepAliveAsync(changed);
                continue;
            }

            if (page is not null)
            {
                await WriteAsync(page.TextAfter(position.Number), page);
            }
            else
            {
                own = own.Position == position ? own : ChangeReader.After(_client, position);
                page = await CatchUpAsync(own);
            }

            position = page.Last;
        }
    }

    /// <summary>Reads and writes a page that the shared feed does not have.</summary>
    private async Task<EventPage> CatchUpAsync(ChangeReader own)
    {
        async Task<EventPage> ReadAsync()
        {
            var read = new EventPage(await own.NextAsync(_ended), events.Json);
            events.Hold(read.Text.Length);
            return read;
        }

        var reading = limits.CatchingUp.RunAsync(events.Address, ReadAsync, _ended);
        await events.KeepAliveAsync(reading);
        var page = await reading;
        await WriteAsync(page.Text, page);
        events.Release();
        return page;
    }
}

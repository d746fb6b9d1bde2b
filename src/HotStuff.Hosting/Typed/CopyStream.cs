using System.Buffers;
using System.Text;
using System.Text.Json;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Hosting;

/// <summary>Serves the updates of a copy as server-sent events.</summary>
internal static class CopyStream
{
    /// <summary>Each stream has its own subscription at the replicas, and a query in flight.</summary>
    public const int MaxStreams = 16;

    public static Task ServeAsync(HttpContext http, string? parameter, StreamLimits limits) =>
        CopyPosition.TryParse(EventStream.PositionIn(http, parameter), out var start)
            ? EventStream.ServeAsync(http, limits, events => RunAsync(events, new CopyReader(events.Client, start)))
            : CommandProblems.Of(400, "BadPosition", "Last-Event-ID and after must be the position of an update").ExecuteAsync(http);

    private static async Task RunAsync(EventStream events, CopyReader reader)
    {
        while (true)
        {
            var reading = reader.NextAsync(events.Ended);
            await events.KeepAliveAsync(reading);
            var text = EventOf(await reading, events.Json);
            events.Hold(text.Length);
            await events.WriteAsync(text);
            events.Release();
        }
    }

    private static ReadOnlyMemory<byte> EventOf(CopyUpdate update, FeedJson records)
    {
        var text = new ArrayBufferWriter<byte>();
        text.Write("event: update\ndata: "u8);
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteBoolean("isReset", update.IsReset);
            if (update.IsReset)
                json.WriteString("resetReason", update.ResetReason);
            json.WriteBoolean("isConsistent", update.IsConsistent);
            json.WriteString("position", update.Position);
            EventPage.WriteRows(json, update.Rows, records);
            json.WriteEndObject();
        }

        Encoding.ASCII.GetBytes($"\nid: {update.Position}\n\n", text);
        return text.WrittenMemory;
    }
}

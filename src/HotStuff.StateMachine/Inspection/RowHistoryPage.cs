using System.Text.Json;
using System.Text.Json.Nodes;

namespace HotStuff.StateMachine;

/// <summary>Fills a page of a row's history from slices of the feed. Searching the whole feed at once would hold up commands.</summary>
internal sealed class RowHistoryPage(Paging paging)
{
    private readonly List<JsonObject> _changes = [];
    private long _bytes;

    /// <summary>The cursor of the next slice, and in the end that of the next page.</summary>
    public string? Next { get; private set; } = paging.Cursor;

    public bool IsComplete { get; private set; }

    public Listing Listing => new(_changes, Next);

    public void Add(Listing slice)
    {
        (Next, IsComplete) = (slice.Next, slice.Next is null);
        foreach (var change in slice.Items)
        {
            if (_changes.Count == paging.Limit || _bytes >= Paging.PageBytes)
            {
                (Next, IsComplete) = (Paging.CursorAt((long)_changes[^1]["number"]!), true);
                return;
            }

            var bytes = SizeOf(change);
            foreach (var (field, _) in change.Where(field => SizeOf(field.Value) > paging.MaxItemBytes).ToList())
                (change[field], change["fullBytes"]) = (null, bytes);
            _changes.Add(change);
            _bytes += bytes;
        }
    }

    private static int SizeOf(JsonNode? json) => JsonSerializer.SerializeToUtf8Bytes(json, Shown.Compact).Length;
}

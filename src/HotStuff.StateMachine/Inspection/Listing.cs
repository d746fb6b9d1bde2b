using System.Globalization;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>One page of a view.</summary>
/// <param name="Items">Decoded from copies during the enumeration, so another thread than the executor's can do that work.</param>
/// <param name="Next">The cursor of the next page; null on the last page.</param>
internal sealed record Listing(IEnumerable<JsonObject> Items, string? Next)
{
    public JsonObject ToJson(Height height) => new() { ["height"] = height.Number, ["items"] = new JsonArray([.. Items]), ["next"] = Next };
}

/// <summary>Selects one page of a view.</summary>
/// <param name="Limit">The maximum number of items.</param>
/// <param name="Cursor">The <see cref="Listing.Next"/> of the previous page; null for the first page.</param>
/// <param name="MaxItemBytes">Longer rows, changes and commands are truncated.</param>
internal sealed record Paging(int Limit, string? Cursor = null, int MaxItemBytes = Paging.PageBytes)
{
    public const int MaxLimit = 1000;

    /// <summary>A page ends with the item that reaches this size.</summary>
    public const int PageBytes = 256 * 1024;

    /// <summary>The cursor of a view whose items are numbered.</summary>
    public long? Number => Cursor is null ? null
        : long.TryParse(Cursor, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw BadCursor();

    public static string CursorAt(long number) => number.ToString(CultureInfo.InvariantCulture);

    public InspectionException BadCursor() =>
        InspectionException.Usage($"the cursor '{Cursor}' is not from this list, or its item has been dropped: start again without it");

    /// <summary>Reads one page, and one more item to learn whether the page is the last.</summary>
    public Listing Take<T>(IEnumerable<T> source, Func<T, int> sizeOf, Func<T, string> cursorAt, Func<T, JsonObject> describe)
    {
        var items = new List<T>();
        var bytes = 0L;
        foreach (var item in source)
        {
            if (items.Count == Limit || bytes >= PageBytes)
                return new Listing(items.Select(describe), cursorAt(items[^1]));
            items.Add(item);
            bytes += sizeOf(item);
        }

        return new Listing(items.Select(describe), Next: null);
    }
}

/// <summary>A view cannot be shown. The message says why.</summary>
internal sealed class InspectionException(string message) : HotStuffException(message)
{
    /// <summary>Whether an argument was malformed.</summary>
    public bool IsUsage { get; private init; }

    public static InspectionException Usage(string message) => new(message) { IsUsage = true };
}

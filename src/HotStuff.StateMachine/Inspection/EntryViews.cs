using System.Text.Json.Nodes;

namespace HotStuff.StateMachine;

/// <summary>Shows the entries of a stored state machine as one table, whose keys and rows are bytes.</summary>
internal class EntryViews(IStateMachine machine, EntryStore store) : MachineViews(machine)
{
    private const string Table = "entries";

    public override IReadOnlyList<TableSize> Tables() => [new(Table, store.Entries.KnownCount, "bytes", "bytes", [])];

    public override Listing Rows(RowSelection rows, Paging paging) => rows.Table != Table ? throw NoTable(rows.Table, [Table])
        : rows.Index is not null ? throw NoIndex(rows, [])
        : rows.Within(ListedRange.All, Shown.BytesOf, key => [.. key, 0]).List(store.Entries, paging, Describe);

    /// <summary>Whether the entries have the clock that every typed service stores (docs/internals/typed-encoding.md).</summary>
    public static bool LooksTyped(IEntries entries) => entries.TryGet("\0c"u8, out _);

    public static bool HasKeyFrom(IEntries entries, ReadOnlySpan<byte> first)
    {
        using var cursor = entries.OpenCursor();
        cursor.Seek(first);
        return cursor.IsValid;
    }

    private static JsonObject Describe(byte[] key, Excerpt value) =>
        Shown.Marked(new JsonObject { ["key"] = Shown.Text(key), ["row"] = Shown.Text(value.Bytes) }, value);
}

using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace HotStuff.Typed;

/// <summary>A row that a change wrote or removed.</summary>
public sealed class RowChange
{
    internal RowChange(string table, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> row)
    {
        Table = table;
        Key = key;
        Row = row;
    }

    /// <summary>The name of the table.</summary>
    public string Table { get; }

    /// <summary>The key as JSON in UTF-8. A tuple or record is an array of its parts, and an enum is a number.</summary>
    public ReadOnlyMemory<byte> Key { get; }

    /// <summary>The new row as JSON in UTF-8; empty if the row was removed.</summary>
    public ReadOnlyMemory<byte> Row { get; }

    /// <summary>Whether the row was removed.</summary>
    public bool IsRemoved => Row.IsEmpty;

    /// <summary>Whether the row belongs to this table. Also reads the key, and the row unless it was removed.</summary>
    public bool Is<TKey, TRow>(string table, [MaybeNullWhen(false)] out TKey key, out TRow? row)
        where TKey : notnull
    {
        var isOfTable = Table == table;
        key = isOfTable ? (TKey)Keys<TKey>.Format.FromJson(JsonElement.Parse(Key.Span)) : default;
        row = isOfTable && !IsRemoved ? TypedJson.ReadLeniently<TRow>(Row.Span) : default;
        return isOfTable;
    }

    private static class Keys<TKey>
    {
        public static KeyFormat Format => field ??= KeyFormat.Of(typeof(TKey));
    }
}

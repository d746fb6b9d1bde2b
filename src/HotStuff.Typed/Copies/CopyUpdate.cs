using System.Security.Cryptography;

namespace HotStuff.Typed;

/// <summary>A step of <see cref="TypedClient.CopyAsync"/>. Apply it and store its <see cref="Position"/> in one transaction.</summary>
public sealed class CopyUpdate
{
    internal CopyUpdate(CopyPosition position, IReadOnlyList<RowChange> rows, string? resetReason)
    {
        Position = position.ToString();
        IsConsistent = position.ListedUpTo is null;
        Rows = rows;
        ResetReason = resetReason;
    }

    /// <summary>Whether the subscriber must delete all rows of its copy before it applies <see cref="Rows"/>.</summary>
    public bool IsReset => ResetReason is not null;

    /// <summary>Why the copy starts again, for the log; null unless <see cref="IsReset"/>.</summary>
    public string? ResetReason { get; }

    /// <summary>The rows to insert, replace or remove, each at most once. The copy may already lack a removed row.</summary>
    public IReadOnlyList<RowChange> Rows { get; }

    /// <summary>
    /// Whether the copy, with this update, equals the tables as they were after one change. False while rows are still missing.
    /// </summary>
    public bool IsConsistent { get; }

    /// <summary>Where the subscriber continues after this update: ASCII text of up to 1,500 characters, which is safe in a URL.</summary>
    public string Position { get; }

    /// <summary>Reads those of the <see cref="Rows"/> that belong to a table. A removed row is null.</summary>
    /// <remarks>The hash of the key has 64 hexadecimal digits. It fits every index, and no collation takes two of them for equal.</remarks>
    public IReadOnlyList<(string Hash, TKey Key, TRow? Row)> RowsOf<TKey, TRow>(string table)
        where TKey : notnull
        where TRow : class
    {
        var rows = new List<(string, TKey, TRow?)>();
        foreach (var change in Rows)
        {
            if (change.Is<TKey, TRow>(table, out var key, out var row))
                rows.Add((Convert.ToHexString(SHA256.HashData(change.Key.Span)), key, row));
        }

        return rows;
    }
}

using System.Text;

namespace HotStuff.Typed;

/// <summary>
/// The entries of one index of a table (docs/internals/typed-encoding.md). An entry is a key without a value: the prefix, the index key and
/// the row's key. A unique index has the same entries, so it can hold duplicates that are older than the index.
/// </summary>
internal sealed class StoredIndex(string table, IndexDeclaration declaration)
{
    public IndexDeclaration Declaration => declaration;

    public KeyFormat KeyFormat { get; } = KeyFormat.Of(Nullable.GetUnderlyingType(declaration.KeyType) ?? declaration.KeyType);

    public byte[] Prefix { get; } = [0, (byte)OwnEntry.Index, .. Encoding.ASCII.GetBytes($"{table}\0{declaration.Name}\0")];

    public ReadOnlySpan<byte> RowKeyOf(byte[] entry)
    {
        ReadOnlySpan<byte> rest = entry.AsSpan(Prefix.Length);
        KeyFormat.Read(ref rest);
        return rest;
    }

    /// <summary>Plans the index's part of a write, and throws if the index cannot take the new row.</summary>
    /// <param name="store">The state before the write.</param>
    /// <param name="rowKey">The row's key, without the table's name.</param>
    /// <param name="before">The stored row; null if there is none.</param>
    /// <param name="after">The new row; null for a removal.</param>
    public IndexUpdate Plan(CommandStore store, ReadOnlySpan<byte> rowKey, object? before, object? after)
    {
        var removed = EntryOfStored(before, rowKey).Entry;
        var added = EntryOf(after, rowKey);
        if (added is null)
            return new IndexUpdate(removed, Added: null);
        if (added.AsSpan().SequenceEqual(removed))
            return default;
        if (!EntryStore.IsKey(added))
        {
            throw new CallerMistakeException(
                $"a key of the index {declaration.Name} of the table {table} is too long: "
                + "both names, the index key and the row's key may have 1,000 bytes together");
        }

        var indexKey = added.AsSpan(0, added.Length - rowKey.Length);
        if (declaration.IsUnique && store.Scan(indexKey, KeyValueCommand.EndOf(indexKey)).Any())
            throw new DuplicateKeyException(table, declaration.Name);
        return new IndexUpdate(removed, added);
    }

    /// <summary>Like <see cref="Plan"/>, for a row that is older than the index's version, and so cannot be refused.</summary>
    public IndexUpdate PlanUnchecked(ReadOnlySpan<byte> rowKey, object? before, object? after, out bool isLeftOut)
    {
        var (added, hasThrown) = EntryOfStored(after, rowKey);
        isLeftOut = hasThrown || (added is not null && !EntryStore.IsKey(added));
        return new IndexUpdate(EntryOfStored(before, rowKey).Entry, isLeftOut ? null : added);
    }

    private byte[]? EntryOf(object? row, ReadOnlySpan<byte> rowKey)
    {
        if (row is null || declaration.KeyOf(row) is not { } key || KeyFormat.HasNullPart(key))
            return null;
        return [.. KeyFormat.BytesOf(Prefix, key), .. rowKey];
    }

    // A stored row may be older than the index, and cannot be refused any more. An exception would let a client stop all replicas when the
    // index is filled, or leave a row that cannot be removed.
    private (byte[]? Entry, bool HasThrown) EntryOfStored(object? row, ReadOnlySpan<byte> rowKey)
    {
        try
        {
            return (EntryOf(row, rowKey), false);
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            return (null, true);
        }
    }
}

/// <summary>The entries that a write removes from and adds to one index.</summary>
internal readonly record struct IndexUpdate(byte[]? Removed, byte[]? Added)
{
    public void WriteTo(CommandStore store)
    {
        if (Removed is not null)
            store.Delete(Removed);
        if (Added is not null)
            store.Put(Added, []);
    }
}

using System.Buffers;
using System.Text;

namespace HotStuff.Typed;

/// <summary>
/// The entries of one index of a table (docs/internals/typed-encoding.md). An entry is a key without a value: the prefix, the index key and
/// the row's key. A unique index has the same entries, so it can hold duplicates that are older than the index.
/// </summary>
internal sealed class StoredIndex(string table, IndexDeclaration declaration)
{
    /// <summary>No budget applies while an index is built. A row with this many keys can still be removed within the default one.</summary>
    public const int MaxKeysOfRow = 50_000;

    // Computing this many keys takes about as long as reading a row.
    private const int KeysPerOperation = 16;

    private static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));

    private readonly ArrayBufferWriter<byte> _key = new();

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
    /// <param name="state">The state before the write.</param>
    /// <param name="rowKey">The row's key, without the table's name.</param>
    /// <param name="before">The stored row; null if there is none.</param>
    /// <param name="after">The new row; null for a removal.</param>
    public IndexUpdate Plan(MachineState state, ReadOnlySpan<byte> rowKey, object? before, object? after)
    {
        var (old, next) = (EntriesOfStored(state, before, rowKey) ?? [], EntriesOf(state, after, rowKey));
        old.Sort(Order);
        next.Sort(Order);
        var update = new IndexUpdate(Without(old, next), Without(next, old), declaration.HasManyKeys);
        if (declaration.HasManyKeys)
            state.Budget.SpendOperations(update.Removed.Count + update.Added.Count);
        foreach (var added in update.Added)
        {
            if (!EntryStore.IsKey(added))
            {
                throw new CallerMistakeException(
                    $"a key of the index {declaration.Name} of the table {table} is too long: "
                    + "both names, the index key and the row's key may have 1,000 bytes together");
            }

            var indexKey = added.AsSpan(0, added.Length - rowKey.Length);
            if (declaration.IsUnique && state.Tables.Scan(indexKey, KeyValueCommand.EndOf(indexKey)).Any())
                throw new DuplicateKeyException(table, declaration.Name);
        }

        return update;
    }

    /// <summary>Like <see cref="Plan"/>, for a row that is older than the index's version, and so cannot be refused.</summary>
    public IndexUpdate PlanUnchecked(MachineState state, ReadOnlySpan<byte> rowKey, object? before, object? after, out bool isLeftOut)
    {
        var added = EntriesOfStored(state, after, rowKey);
        isLeftOut = added is null || !added.TrueForAll(entry => EntryStore.IsKey(entry));
        return new IndexUpdate(EntriesOfStored(state, before, rowKey) ?? [], isLeftOut ? [] : added!, declaration.HasManyKeys);
    }

    /// <summary>Like <see cref="EntriesOf"/>, but null in place of an exception.</summary>
    /// <remarks>
    /// A stored row may be older than the index, and cannot be refused any more. An exception would let a client stop all replicas when the
    /// index is filled, or leave a row that cannot be removed.
    /// </remarks>
    public List<byte[]>? EntriesOfStored(MachineState state, object? row, ReadOnlySpan<byte> rowKey)
    {
        try
        {
            return EntriesOf(state, row, rowKey);
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            return null;
        }
    }

    /// <summary>The distinct entries of one sorted list that another lacks.</summary>
    private static List<byte[]> Without(List<byte[]> entries, List<byte[]> others)
    {
        var (rest, other) = (new List<byte[]>(), 0);
        foreach (var entry in entries)
        {
            while (other < others.Count && Order.Compare(others[other], entry) < 0)
                other++;
            if (!(other < others.Count && others[other].SequenceEqual(entry)) && !(rest is [.., var last] && last.SequenceEqual(entry)))
                rest.Add(entry);
        }

        return rest;
    }

    /// <summary>An entry that is too long keeps the whole row out of the index, so it is returned alone.</summary>
    private List<byte[]> EntriesOf(MachineState state, object? row, ReadOnlySpan<byte> rowKey)
    {
        var (entries, keys) = (new List<byte[]>(), 0);
        foreach (var key in row is null ? [] : declaration.KeysOf(row))
        {
            if (++keys > MaxKeysOfRow)
                throw CallerMistakeException.TooManyKeys(table, declaration.Name);
            if (keys % KeysPerOperation == 0)
                state.Budget.Spend();
            if (key is null || KeyFormat.HasNullPart(key))
                continue;
            _key.ResetWrittenCount();
            KeyFormat.Write(key, _key);
            byte[] entry = [.. Prefix, .. _key.WrittenSpan, .. rowKey];
            if (!EntryStore.IsKey(entry))
                return [entry];
            entries.Add(entry);
        }

        return entries;
    }
}

/// <summary>The entries that a write removes from and adds to one index.</summary>
internal readonly record struct IndexUpdate(List<byte[]> Removed, List<byte[]> Added, bool HasManyKeys)
{
    /// <summary>By how much the row's weight in a <see cref="RowWalk"/> grows.</summary>
    public long Growth => WeightOf(Added) - WeightOf(Removed);

    public void WriteTo(MachineState state)
    {
        foreach (var entry in Removed)
            state.Tables.Delete(entry);
        foreach (var entry in Added)
            state.Tables.Put(entry, []);
        state.IndexedWeight += WeightOf(Removed) + WeightOf(Added);
    }

    // A single entry is included in the weight of its row.
    private long WeightOf(List<byte[]> entries) => HasManyKeys ? entries.Sum(RowWalk.WeightOfEntry) : 0;
}

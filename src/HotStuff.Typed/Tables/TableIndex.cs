using System.Collections.Immutable;

namespace HotStuff.Typed;

/// <summary>Declares indexes that have several keys for each row.</summary>
public static class TableIndex
{
    /// <summary>
    /// Declares an index that finds a row by each of its keys, such as its tags. A range has each row once, at the first of its keys that
    /// the range reaches. No argument may change once its version has been active.
    /// </summary>
    /// <typeparam name="TIndexKey">A type that a table's key may have. It may also be nullable.</typeparam>
    /// <typeparam name="TRow">The type of the table's rows.</typeparam>
    /// <param name="name">Identifies the index within its table.</param>
    /// <param name="keys">
    /// Computes up to 50,000 keys from the row alone, in any order; null for none. A key is ignored if it is repeated, is null, or has a
    /// part that is null.
    /// </param>
    /// <param name="unique">Whether a command that gives a row a key of another row is refused, with the code <c>DuplicateKey</c>.</param>
    /// <param name="since">The version of the rules that introduces the index. It begins once the existing rows are indexed.</param>
    /// <exception cref="ArgumentException">The name does not have 1 to 64 visible ASCII characters, or the version is below 1.</exception>
    public static TableIndex<TIndexKey, TRow> Many<TIndexKey, TRow>(
        string name, Func<TRow, IEnumerable<TIndexKey?>?> keys, bool unique = false, int since = 1)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return new(new IndexDeclaration(name, typeof(TIndexKey), KeysOf, unique, since) { HasManyKeys = true });

        // Before typed format 3, a list that a row lacks is uninitialized.
        IEnumerable<object?> KeysOf(object row) =>
            keys((TRow)row) is { } all and not ImmutableArray<TIndexKey> { IsDefault: true } ? all.Select(key => (object?)key) : [];
    }
}

/// <summary>An index of rows, with a key of any type.</summary>
/// <typeparam name="TRow">The type of the table's rows.</typeparam>
public abstract class TableIndex<TRow>
{
    private protected TableIndex(IndexDeclaration declaration) => Declaration = declaration;

    internal IndexDeclaration Declaration { get; }
}

/// <summary>
/// Declares a second order of a table's rows. Keep it in a static read-only field, pass it to the constructor of the table, and read it
/// with <see cref="Table{TKey, TRow}.By{TIndexKey}"/>. The table updates the index whenever a row is set or removed.
/// </summary>
/// <typeparam name="TIndexKey">A type that a table's key may have. It may also be nullable.</typeparam>
/// <typeparam name="TRow">The type of the table's rows.</typeparam>
public sealed class TableIndex<TIndexKey, TRow> : TableIndex<TRow>
{
    /// <summary>Declares an index. No argument may change once its version has been active.</summary>
    /// <param name="name">Identifies the index within its table.</param>
    /// <param name="key">
    /// Computes the index key from the row alone. A row is not in the index if its index key, or a part of that key, is null.
    /// </param>
    /// <param name="unique">
    /// Whether a command that gives a row the index key of another row is refused, with the code <c>DuplicateKey</c>.
    /// </param>
    /// <param name="since">The version of the rules that introduces the index. It begins once the existing rows are indexed.</param>
    /// <exception cref="ArgumentException">The name does not have 1 to 64 visible ASCII characters, or the version is below 1.</exception>
    public TableIndex(string name, Func<TRow, TIndexKey?> key, bool unique = false, int since = 1)
        : base(new IndexDeclaration(name, typeof(TIndexKey), row => [key((TRow)row)], unique, since)) =>
        ArgumentNullException.ThrowIfNull(key);

    internal TableIndex(IndexDeclaration declaration)
        : base(declaration)
    {
    }
}

/// <summary>The arguments of a <see cref="TableIndex{TIndexKey, TRow}"/>.</summary>
internal sealed class IndexDeclaration
{
    public IndexDeclaration(string name, Type keyType, Func<object, IEnumerable<object?>> keysOf, bool isUnique, int since)
    {
        StoredName.Check(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(since, 1);
        (Name, KeyType, KeysOf, IsUnique, Since) = (name, keyType, keysOf, isUnique, since);
    }

    public string Name { get; }

    public Type KeyType { get; }

    public Func<object, IEnumerable<object?>> KeysOf { get; }

    public bool IsUnique { get; }

    public int Since { get; }

    /// <summary>Whether it comes from <see cref="TableIndex.Many"/>.</summary>
    public bool HasManyKeys { get; init; }
}

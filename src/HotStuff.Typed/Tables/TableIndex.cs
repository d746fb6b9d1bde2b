namespace HotStuff.Typed;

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
        : base(new IndexDeclaration(name, typeof(TIndexKey), row => key((TRow)row), unique, since))
    {
        StoredName.Check(name);
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfLessThan(since, 1);
    }
}

/// <summary>The arguments of a <see cref="TableIndex{TIndexKey, TRow}"/>.</summary>
internal sealed record IndexDeclaration(string Name, Type KeyType, Func<object, object?> KeyOf, bool IsUnique, int Since);

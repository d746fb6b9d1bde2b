using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// Rows in key order. A table is a read-only field of a <see cref="TypedStateMachine"/>, and is usable in its commands and queries. Each
/// replica keeps its tables in memory or on disk.
/// </summary>
/// <remarks>
/// Each read returns a copy of the row. To change a row, set it again. The table may be modified while it is being enumerated.
/// </remarks>
/// <typeparam name="TKey">
/// A string, Guid, bool, integer, enum, DateOnly or DateTimeOffset, or a tuple or record of these. Strings are ordered by code point. Table
/// name and key have up to 1,000 bytes together.
/// </typeparam>
/// <typeparam name="TRow">A type that can be written as JSON, of up to 16 MiB.</typeparam>
[SuppressMessage("Naming", "CA1710:Identifiers should have correct suffix", Justification = "Table is the usual term.")]
public sealed class Table<TKey, TRow> : IReadOnlyDictionary<TKey, TRow>, ITable
    where TKey : notnull
{
    private const int MaxNameLength = 64;

    private readonly KeyFormat _keys = KeyFormat.Of(typeof(TKey));
    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly string _name;
    private readonly byte[] _prefix;
    private readonly byte[] _countKey;
    private TypedStateMachine? _owner;
    private JsonTypeInfo<TRow>? _json;
    private int _jsonVersion;
    private int _since;

    /// <summary>Declares a table. The name identifies its stored rows, and must never change.</summary>
    /// <exception cref="ArgumentException">The name does not have 1 to 64 visible ASCII characters.</exception>
    public Table(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is 0 or > MaxNameLength || name.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw new ArgumentException($"The name is '{name}'; allowed: 1 to {MaxNameLength} visible ASCII characters.", nameof(name));
        _name = name;
        _prefix = [.. Encoding.ASCII.GetBytes(name), 0];
        _countKey = [.. Encoding.ASCII.GetBytes(name), 1];
    }

    /// <summary>The number of rows. The count is stored, so reading it takes no scan.</summary>
    public int Count => State.Find(_countKey) is { } count ? checked((int)BinaryPrimitives.ReadInt64BigEndian(count)) : 0;

    /// <inheritdoc/>
    public IEnumerable<TKey> Keys => State.Scan(_prefix, _countKey).Select(entry => KeyOf(entry.Key));

    /// <inheritdoc/>
    public IEnumerable<TRow> Values => State.Scan(_prefix, _countKey).Select(entry => RowOf(entry.Value));

    string ITable.Name => _name;

    KeyFormat ITable.KeyFormat => _keys;

    private TypedStateMachine Owner =>
        _owner ?? throw new InvalidOperationException($"The table {_name} is no field of a {nameof(TypedStateMachine)}.");

    private IStateStore State => Store;

    private CommandStore Store => Owner.RulesVersion >= _since
        ? Owner.State
        : throw new InvalidOperationException($"The table {_name} has [Since({_since})]: use it only if Version >= {_since}.");

    private JsonTypeInfo<TRow> Json
    {
        get
        {
            if (Owner.RulesVersion is var version && version != _jsonVersion)
                (_json, _jsonVersion) = ((JsonTypeInfo<TRow>)TypedJson.In(version).GetTypeInfo(typeof(TRow)), version);
            return _json!;
        }
    }

    /// <summary>Gets a row, or adds or replaces it.</summary>
    /// <exception cref="KeyNotFoundException">The row to get is absent.</exception>
    public TRow this[TKey key]
    {
        get => TryGetValue(key, out var row) ? row : throw new KeyNotFoundException($"The table {_name} has no row {key}.");
        set
        {
            var row = TypedJson.Write(value, Json, Owner.IsFormat2);
            var bytes = BytesOf(key);
            if (bytes.Length > IStateStore.MaxKeyBytes && Owner.IsFormat2)
                throw new KeyTooLongException(_name);
            var isNew = !Store.Contains(bytes);
            State.Put(bytes, row);
            if (isNew)
                AddToCount(1);
        }
    }

    /// <inheritdoc/>
    public bool ContainsKey(TKey key) => Store.Contains(BytesOf(key));

    /// <inheritdoc/>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TRow value)
    {
        var row = State.Find(BytesOf(key));
        value = row is null ? default : RowOf(row);
        return row is not null;
    }

    /// <summary>Removes a row; false if it was absent.</summary>
    public bool Remove(TKey key)
    {
        var bytes = BytesOf(key);
        if (!Store.Contains(bytes))
            return false;
        State.Delete(bytes);
        AddToCount(-1);
        return true;
    }

    /// <summary>The rows starting at a key, inclusive.</summary>
    public IEnumerable<KeyValuePair<TKey, TRow>> From(TKey first) => RowsOf(State.Scan(BytesOf(first), _countKey));

    /// <summary>The rows from one key (inclusive) to another (exclusive).</summary>
    public IEnumerable<KeyValuePair<TKey, TRow>> Between(TKey first, TKey limit) =>
        RowsOf(State.Scan(BytesOf(first).ToArray(), BytesOf(limit)));

    /// <summary>The rows whose key has the given first part. The key must be a tuple or a record.</summary>
    public IEnumerable<KeyValuePair<TKey, TRow>> Within<TFirst>(TFirst first)
        where TFirst : notnull
    {
        BeginKey();
        _keys.WriteFirst(first, _key);
        return RowsOf(State.ScanPrefix(_key.WrittenSpan));
    }

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<TKey, TRow>> GetEnumerator() => RowsOf(State.Scan(_prefix, _countKey)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    void ITable.Attach(TypedStateMachine owner, int since) => (_owner, _since) = (owner, since);

    private void BeginKey()
    {
        _key.ResetWrittenCount();
        _key.Write(_prefix);
    }

    /// <summary>Encodes a key. The span is valid until the next call.</summary>
    private ReadOnlySpan<byte> BytesOf(TKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        BeginKey();
        _keys.Write(key, _key);
        return _key.WrittenSpan;
    }

    private TKey KeyOf(byte[] bytes)
    {
        ReadOnlySpan<byte> rest = bytes.AsSpan(_prefix.Length);
        return (TKey)_keys.Read(ref rest);
    }

    private TRow RowOf(byte[] json) => JsonSerializer.Deserialize(json, Json)!;

    private IEnumerable<KeyValuePair<TKey, TRow>> RowsOf(IEnumerable<KeyValuePair<byte[], byte[]>> entries) =>
        entries.Select(entry => KeyValuePair.Create(KeyOf(entry.Key), RowOf(entry.Value)));

    private void AddToCount(int rows)
    {
        var count = State.Find(_countKey) ?? new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(count, BinaryPrimitives.ReadInt64BigEndian(count) + rows);
        State.Put(_countKey, count);
    }
}

/// <summary>A key usually comes from the request, so this is the caller's mistake. The message is part of the response.</summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "Callers see it as an ArgumentException.")]
internal sealed class KeyTooLongException(string table)
    : ArgumentException($"a key of the table {table} is too long: table name and key may have 1,000 bytes together");

/// <summary>A table of any type.</summary>
internal interface ITable
{
    string Name { get; }

    KeyFormat KeyFormat { get; }

    void Attach(TypedStateMachine owner, int since);
}

using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Text;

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
/// <typeparam name="TRow">A type that can be written as JSON, of up to 8 MB.</typeparam>
[SuppressMessage("Naming", "CA1710:Identifiers should have correct suffix", Justification = "Table is the usual term.")]
public sealed class Table<TKey, TRow> : IReadOnlyDictionary<TKey, TRow>, ITable
    where TKey : notnull
{
    private readonly KeyFormat _keys = KeyFormat.Of(typeof(TKey));
    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly string _name;
    private readonly byte[] _prefix;
    private readonly byte[] _countKey;
    private readonly StoredIndex[] _indexes;
    private MachineState? _owner;
    private RowJson<TRow>? _json;
    private int _since;

    /// <summary>Declares a table. The name identifies its stored rows, and must never change.</summary>
    /// <exception cref="ArgumentException">The name does not have 1 to 64 visible ASCII characters.</exception>
    public Table(string name)
        : this(name, [])
    {
    }

    /// <summary>Declares a table with indexes. The name identifies its stored rows, and must never change.</summary>
    /// <exception cref="ArgumentException">The name does not have 1 to 64 visible ASCII characters, or two indexes share one.</exception>
    public Table(string name, params TableIndex<TRow>[] indexes)
    {
        StoredName.Check(name);
        ArgumentNullException.ThrowIfNull(indexes);
        if (indexes.CountBy(index => index.Declaration.Name, StringComparer.Ordinal).Any(uses => uses.Value > 1))
            throw new ArgumentException($"Two indexes of the table {name} have the same name.", nameof(indexes));
        _indexes = Array.ConvertAll(indexes, index => new StoredIndex(name, index.Declaration));
        _name = name;
        _prefix = [.. Encoding.ASCII.GetBytes(name), 0];
        _countKey = [.. Encoding.ASCII.GetBytes(name), 1];
    }

    /// <summary>The number of rows. The count is stored, so reading it takes no scan.</summary>
    public int Count => Read(_countKey) is { } count ? checked((int)BinaryPrimitives.ReadInt64BigEndian(count)) : 0;

    /// <inheritdoc/>
    public IEnumerable<TKey> Keys => Entries.Select(entry => KeyOf(entry.Key));

    /// <inheritdoc/>
    public IEnumerable<TRow> Values => Entries.Select(entry => RowOf(entry.Value));

    string ITable.Name => _name;

    byte[] ITable.Prefix => _prefix;

    byte[] ITable.CountKey => _countKey;

    KeyFormat ITable.KeyFormat => _keys;

    IReadOnlyList<StoredIndex> ITable.Indexes => _indexes;

    private MachineState Owner =>
        _owner ?? throw new InvalidOperationException($"The table {_name} is no field of a {nameof(TypedStateMachine)}.");

    private CommandStore State => Owner.Version >= _since
        ? Owner.Tables
        : throw new InvalidOperationException($"The table {_name} has [Since({_since})]: use it only if Version >= {_since}.");

    private IEnumerable<KeyValuePair<byte[], byte[]>> Entries => Owner.Budget.SpendOn(State.Scan(_prefix, _countKey));

    private IRowTracker? Tracker => Owner.Tracker is { } tracker && PartObjects.MayBeIn(typeof(TRow)) ? tracker : null;

    private RowJson<TRow> Json => _json = JsonIn(Owner.JsonRules);

    /// <summary>Gets a row, or adds or replaces it.</summary>
    /// <exception cref="KeyNotFoundException">The row to get is absent.</exception>
    /// <exception cref="InvalidOperationException">From typed format 4, the row to set would not be read back the same.</exception>
    public TRow this[TKey key]
    {
        get => TryGetValue(key, out var row) ? row : throw new KeyNotFoundException($"The table {_name} has no row {key}.");
        set
        {
            object? boxed = value;
            var replacements = Utf8TextEncoder.Replacements;
            List<object>? held = Tracker is null ? null : [];
            var row = PartObjects.Write(boxed, Json.Type, Owner.Format.Text, held);
            Owner.Budget.Spend(row.Length);
            Owner.Format.CheckWrite(boxed, row, Json.Stored, hasInvalidText: Utf8TextEncoder.Replacements != replacements);
            var bytes = BytesOf(key);
            Owner.Format.CheckKey(_name, bytes);
            if (row.Length > Owner.Format.MaxRowBytes)
                throw CallerMistakeException.RowTooLarge(_name, row.Length, Owner.Format.MaxRowBytes);
            var isNew = !State.Contains(bytes);
            var updates = PlanIndexes(bytes, row);
            Tracker?.Track(bytes, held!);
            State.Put(bytes, row);
            UpdateIndexes(updates);
            if (isNew)
                AddToCount(1);
        }
    }

    /// <inheritdoc/>
    public bool ContainsKey(TKey key) => Exists(BytesOf(key));

    /// <inheritdoc/>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TRow value)
    {
        var row = Read(BytesOf(key));
        value = row is null ? default : RowOf(row);
        return row is not null;
    }

    /// <summary>Removes a row; false if it was absent.</summary>
    public bool Remove(TKey key)
    {
        var bytes = BytesOf(key);
        if (!Exists(bytes))
            return false;
        var updates = PlanIndexes(bytes, json: null);
        Tracker?.Track(bytes, held: []);
        State.Delete(bytes);
        UpdateIndexes(updates);
        AddToCount(-1);
        return true;
    }

    /// <inheritdoc cref="TableRange{TOrder, TKey, TRow}.From"/>
    public TableRange<TKey, TKey, TRow> From(TKey first) => ByKey().From(first);

    /// <inheritdoc cref="TableRange{TOrder, TKey, TRow}.Between"/>
    public TableRange<TKey, TKey, TRow> Between(TKey first, TKey limit) => ByKey().Between(first, limit);

    /// <summary>The rows whose key has the given first part. The key must be a tuple or a record.</summary>
    public TableRange<TKey, TKey, TRow> Within<TFirst>(TFirst first)
        where TFirst : notnull => ByKey().Within(first);

    /// <inheritdoc cref="TableRange{TOrder, TKey, TRow}.Within(object, object, object[])"/>
    public TableRange<TKey, TKey, TRow> Within(object first, object second, params object[] rest) => ByKey().Within(first, second, rest);

    /// <summary>All rows in key order, as a range that can be narrowed, reversed and read in pages.</summary>
    public TableRange<TKey, TKey, TRow> ByKey() =>
        new(new RowSource<TKey, TRow>(Owner, State, _keys, Find: entry => entry, Parse), EntryRange.Of(_prefix));

    /// <summary>The rows in one of the table's indexes, as a range that can be narrowed, reversed and read in pages.</summary>
    /// <exception cref="ArgumentException">The index was not passed to the table's constructor.</exception>
    /// <exception cref="InvalidOperationException">The version of the index is not active yet.</exception>
    public TableRange<TIndexKey, TKey, TRow> By<TIndexKey>(TableIndex<TIndexKey, TRow> index)
    {
        ArgumentNullException.ThrowIfNull(index);
        var declared = index.Declaration;
        var stored = Array.Find(_indexes, one => ReferenceEquals(one.Declaration, declared))
            ?? throw new ArgumentException($"The index {declared.Name} was not passed to the table {_name}.", nameof(index));
        if (!IsActive(stored))
            throw new InvalidOperationException($"Use the index {declared.Name} of the table {_name} only if Version >= {declared.Since}.");
        var source = new RowSource<TKey, TRow>(Owner, State, stored.KeyFormat, Find: entry => RowAt(stored, entry.Key), Parse)
        {
            Many = declared.HasManyKeys ? new(stored, (entry, row) => EntriesOf(stored, entry, row)) : null,
        };
        return new(source, EntryRange.Of(stored.Prefix));
    }

    /// <summary>Declares a migration for <see cref="TypedStateMachine.MigrationsTo"/>, which visits all rows in key order.</summary>
    /// <remarks>Like an index, it skips a row that is null or cannot be read.</remarks>
    /// <param name="visit">
    /// May read and write any table, but must keep nothing in variables from one row to the next. It also gets the rows that it adds to
    /// this table under later keys.
    /// </param>
    public TableMigration ForEachRow(Action<TKey, TRow> visit)
    {
        ArgumentNullException.ThrowIfNull(visit);
        return new TableMigration(this, (key, json) =>
        {
            if (Json.TryRead(json) is TRow row)
                visit(KeyOf(key), row);
            else if (UnmigratedRows.IsUnreadable(json, row: null))
                Owner.Format.SkippedRowsOf(Owner.Version)?.Add(key, UnmigratedRows.Read);
        });
    }

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<TKey, TRow>> GetEnumerator() => ByKey().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    void ITable.Attach(MachineState owner, int since) => (_owner, _since) = (owner, since);

    object? ITable.ReadableRowIn(int version, byte[]? json) => JsonIn(Owner.JsonRules with { Version = version }).TryRead(json);

    List<byte[]>? ITable.EntriesOf(StoredIndex index, KeyValuePair<byte[], byte[]> stored) =>
        JsonIn(JsonRulesOf(index)).TryRead(stored.Value) is { } row
            ? index.EntriesOfStored(Owner, row, stored.Key.AsSpan(_prefix.Length)) ?? []
            : null;

    private RowJson<TRow> JsonIn(JsonRules rules) => _json?.Rules == rules ? _json : RowJson<TRow>.In(rules);

    /// <summary>Encodes a key. The span is valid until the next call.</summary>
    private ReadOnlySpan<byte> BytesOf(TKey key)
    {
        _key.ResetWrittenCount();
        _key.Write(_prefix);
        _keys.Write(key, _key);
        return _key.WrittenSpan;
    }

    private byte[]? Read(ReadOnlySpan<byte> key)
    {
        var value = State.Find(key);
        Owner.Budget.Spend(value?.Length ?? 0);
        return value;
    }

    private bool Exists(ReadOnlySpan<byte> key)
    {
        Owner.Budget.Spend();
        return State.Contains(key);
    }

    private TKey KeyOf(byte[] bytes)
    {
        ReadOnlySpan<byte> rest = bytes.AsSpan(_prefix.Length);
        return (TKey)_keys.Read(ref rest);
    }

    private TRow RowOf(byte[] json) => Json.Read(json);

    private KeyValuePair<TKey, TRow> Parse(KeyValuePair<byte[], byte[]> row) => KeyValuePair.Create(KeyOf(row.Key), RowOf(row.Value));

    private KeyValuePair<byte[], byte[]> RowAt(StoredIndex index, byte[] entry)
    {
        byte[] key = [.. _prefix, .. index.RowKeyOf(entry)];
        var json = Read(key) ?? throw new InvalidOperationException(
            $"The index {index.Declaration.Name} lists a row that the table {_name} lacks. Has the function of its key changed?");
        return KeyValuePair.Create(key, json);
    }

    private List<byte[]> EntriesOf(StoredIndex index, KeyValuePair<byte[], byte[]> stored, TRow row)
    {
        var rules = JsonRulesOf(index);
        var indexed = rules == Owner.JsonRules ? row : JsonIn(rules).TryRead(stored.Value);
        return index.EntriesOfStored(Owner, indexed, stored.Key.AsSpan(_prefix.Length)) ?? [];
    }

    private JsonRules JsonRulesOf(StoredIndex index) => TypedFormats.JsonRulesOfIndex(Owner, Math.Max(_since, index.Declaration.Since));

    private bool IsActive(StoredIndex index) => index.Declaration.Since <= Owner.Version;

    /// <summary>Checks a write against all indexes before anything changes. The JSON is null for a removal.</summary>
    private IndexUpdate[] PlanIndexes(ReadOnlySpan<byte> key, byte[]? json)
    {
        var active = _indexes.Length == 0 ? _indexes : Array.FindAll(_indexes, IsActive);
        if (active.Length == 0)
            return [];
        var stored = State.Find(key);
        var updates = new IndexUpdate[active.Length];
        (JsonRules Rules, object? Before, object? After) read = default;
        for (var i = 0; i < active.Length; i++)
        {
            Owner.Budget.Spend();
            if (JsonRulesOf(active[i]) is var rules && rules != read.Rules)
            {
                var type = JsonIn(rules);
                // The caller's object may differ from the row that a later write reads back, for example in a member of a later version.
                read = (rules, type.TryRead(stored), json is null ? null : (object?)type.Read(json));
            }

            updates[i] = active[i].Plan(Owner, key[_prefix.Length..], read.Before, read.After);
        }

        return updates;
    }

    private void UpdateIndexes(IndexUpdate[] updates)
    {
        foreach (var update in updates)
            update.WriteTo(Owner);
    }

    private void AddToCount(int rows)
    {
        var count = State.Find(_countKey) ?? new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(count, BinaryPrimitives.ReadInt64BigEndian(count) + rows);
        State.Put(_countKey, count);
    }
}

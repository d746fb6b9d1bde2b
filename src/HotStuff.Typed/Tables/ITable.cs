namespace HotStuff.Typed;

/// <summary>A table of any type.</summary>
internal interface ITable
{
    string Name { get; }

    /// <summary>The start of the keys of all rows.</summary>
    byte[] Prefix { get; }

    /// <summary>The key of the entry that holds the number of rows.</summary>
    byte[] CountKey { get; }

    KeyFormat KeyFormat { get; }

    IReadOnlyList<StoredIndex> Indexes { get; }

    void Attach(MachineState owner, int since);

    /// <summary>Reads a stored row as that version does; null if there is none, or if it cannot be read.</summary>
    object? ReadableRowIn(int version, byte[]? json);

    /// <summary>The entries that a stored row should have in an index; null if the row cannot be read.</summary>
    List<byte[]>? EntriesOf(StoredIndex index, KeyValuePair<byte[], byte[]> stored);
}

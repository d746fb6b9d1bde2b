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

    void Attach(TypedStateMachine owner, int since);

    /// <summary>Adds the existing rows to the indexes that the active version introduces.</summary>
    void FillNewIndexes();
}

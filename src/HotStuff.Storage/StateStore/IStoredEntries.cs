namespace HotStuff.StateStore;

/// <summary>Entries whose changes the <see cref="StateWriter"/> writes to a database. Used on the executor's thread.</summary>
internal interface IStoredEntries : IEntries
{
    /// <summary>The entries as of the last write batch.</summary>
    IEntryDatabase Database { get; }

    /// <summary>Memory used by the changes since the last <see cref="Freeze"/>.</summary>
    long ChangedBytes { get; }

    /// <summary>
    /// Values and seeks that the database has served since the last <see cref="Freeze"/>. Absent keys do not count, because its filters
    /// answer for them.
    /// </summary>
    long Reads { get; }

    /// <summary>Returns the changes since the last call, for the writer.</summary>
    IFrozenChanges Freeze();

    /// <summary>Frees the changes that have been written to the database. No cursor may be open.</summary>
    void DropWritten();
}

/// <summary>The changes of one write batch. Used on the writer's thread.</summary>
internal interface IFrozenChanges
{
    /// <summary>Adds the changes to a write batch, and commits it.</summary>
    void WriteTo(IEntryBatch batch);
}

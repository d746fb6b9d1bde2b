namespace HotStuff.StateStore;

/// <summary>A directory of named databases. Each change is atomic and durable. Failures are <see cref="StoreException"/>s.</summary>
/// <remarks>A database must be closed before it is renamed or deleted. Several threads may work on different names.</remarks>
internal interface IStateDisk
{
    IReadOnlyList<string> Names { get; }

    /// <summary>
    /// Whether the next startup must not trust the entries: a read has failed, or the state differs from that of the other replicas.
    /// </summary>
    bool IsSuspect { get; set; }

    /// <summary>Opens a database for writing, or creates it.</summary>
    IEntryDatabase Open(string name);

    IEntryDatabase OpenToRead(string name);

    /// <summary>The new name must be unused.</summary>
    void Rename(string name, string newName);

    /// <summary>Deletes a database, if it exists.</summary>
    void Delete(string name);

    /// <summary>Sets how much of the cache's memory the <see cref="KeyFilter"/> uses instead; false if that is too much.</summary>
    bool TryReserveCache(long bytes) => bytes <= 16 * 1024 * 1024;
}

/// <summary>Ordered entries, and the progress record of their state. One thread writes, and any thread reads.</summary>
internal interface IEntryDatabase : IEntrySource, IDisposable
{
    /// <summary>The approximate size before compression, including replaced entries that await compaction.</summary>
    long Bytes { get; }

    /// <summary>The write batches that await compaction, as a fraction of the maximum that reads can tolerate.</summary>
    double Backlog { get; }

    IDatabaseNotes Notes { get; }

    /// <summary>Estimates the size of the entries between two keys, without reading them.</summary>
    long BytesBetween(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last);

    /// <summary>Copies a key's value to the start of the buffer, which grows if needed. Returns its length; negative if absent.</summary>
    int Read(ReadOnlySpan<byte> key, ref byte[] buffer);

    /// <summary>The progress record of the latest write batch that had one; null if none.</summary>
    byte[]? ReadProgress();

    /// <summary>Opens a cursor for a single scan. It does not fill the cache, which is left to commands.</summary>
    EntryCursor OpenPass(CancellationToken cancellation);

    /// <summary>Begins a write batch, which includes the state's progress record unless that is empty.</summary>
    /// <param name="progress">The parts of the record. Each is valid until the next one is taken.</param>
    IEntryBatch Begin(IEnumerable<ReadOnlyMemory<byte>> progress);

    /// <summary>Makes a copy under an unused name. The copy shares all data files with this database.</summary>
    void Link(string name);
}

/// <summary>
/// Numbered records beside a database. They are deleted with it, but are no part of its write batches or its copies. A note may be
/// missing or damaged.
/// </summary>
internal interface IDatabaseNotes
{
    /// <summary>Empty if the note is absent or unreadable.</summary>
    byte[] Read(long number);

    void Write(long number, byte[] note);

    void DeleteBelow(long number);
}

/// <summary>A write batch: changes in ascending key order, written atomically.</summary>
internal interface IEntryBatch : IDisposable
{
    /// <summary>Deletes all earlier entries. It must be the first change.</summary>
    void Clear();

    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    void Delete(ReadOnlySpan<byte> key);

    void Commit();
}

/// <summary>Fills an empty database with entries in ascending order.</summary>
internal sealed class EntryLoader(IEntryDatabase database) : IDisposable
{
    private const int BatchBytes = 32 * 1024 * 1024;

    private IEntryBatch? _batch;
    private long _bytes;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        (_batch ??= database.Begin([])).Put(key, value);
        _bytes += key.Length + value.Length;
        if (_bytes >= BatchBytes)
            Commit();
    }

    /// <summary>Adds the verified entries of a <see cref="Page"/>.</summary>
    public void AddPage(ReadOnlySpan<byte> entries)
    {
        while (KeyValueFields.TryRead(ref entries, out var key) && KeyValueFields.TryRead(ref entries, out var value))
            Add(key, value);
    }

    public void Commit()
    {
        _batch?.Commit();
        Dispose();
    }

    public void Dispose()
    {
        _batch?.Dispose();
        (_batch, _bytes) = (null, 0);
    }
}

/// <summary>Operations that all disks and databases share.</summary>
internal static class StateDisks
{
    public static bool Has(this IStateDisk disk, string name) => disk.Names.Contains(name, StringComparer.Ordinal);

    /// <summary>Renames a database, deleting any database that already has the new name.</summary>
    public static void Replace(this IStateDisk disk, string name, string newName)
    {
        disk.Delete(newName);
        disk.Rename(name, newName);
    }
}

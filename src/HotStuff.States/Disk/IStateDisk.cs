namespace HotStuff.States;

/// <summary>A directory of named databases. Each change is atomic and durable. Failures are <see cref="StoreException"/>s.</summary>
/// <remarks>A database must be closed before it is renamed or deleted. Several threads may work on different names.</remarks>
internal interface IStateDisk
{
    IReadOnlyList<string> Names { get; }

    /// <summary>
    /// Whether the next start must distrust the entries: a read has failed, or the state differs from that of the other replicas.
    /// </summary>
    bool IsSuspect { get; set; }

    /// <summary>Opens a database for writing, or creates it.</summary>
    IEntryDatabase Open(string name);

    IEntryDatabase OpenToRead(string name);

    /// <summary>The new name must be free.</summary>
    void Rename(string name, string newName);

    /// <summary>Deletes a database, if it exists.</summary>
    void Delete(string name);
}

/// <summary>Ordered entries, and the progress of the state that they belong to. One thread writes, and any thread reads.</summary>
internal interface IEntryDatabase : IEntrySource, IDisposable
{
    /// <summary>Size on disk.</summary>
    long Bytes { get; }

    /// <summary>Unmerged batches, as a share of the most that reads can bear.</summary>
    double Backlog { get; }

    /// <summary>Copies a key's value to the start of the buffer, which grows if needed. Returns its length; negative if absent.</summary>
    int Read(ReadOnlySpan<byte> key, ref byte[] buffer);

    /// <summary>The latest progress that a batch had; null if none.</summary>
    byte[]? ReadProgress();

    /// <summary>Opens a cursor for one pass, which leaves the cache to commands.</summary>
    IEntryCursor OpenPass(CancellationToken cancellation);

    /// <summary>Begins a batch, with the state's progress unless that is empty.</summary>
    IEntryBatch Begin(ReadOnlySpan<byte> progress);

    /// <summary>Makes a copy under a free name. The copy shares all files of entries.</summary>
    void Link(string name);
}

/// <summary>Changes in ascending order of keys. They are written together or not at all.</summary>
internal interface IEntryBatch : IDisposable
{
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

    /// <summary>Renames a database, and deletes any other of the new name.</summary>
    public static void Replace(this IStateDisk disk, string name, string newName)
    {
        disk.Delete(newName);
        disk.Rename(name, newName);
    }

    /// <summary>Counts the entries and closes the cursor.</summary>
    public static long CountAll(this IEntryCursor cursor)
    {
        using (cursor)
        {
            var count = 0L;
            for (cursor.Seek([]); cursor.IsValid; cursor.Next())
                count++;
            return count;
        }
    }
}

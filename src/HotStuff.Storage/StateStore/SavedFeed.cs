using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// Carries the change feed of a key-value store over a clean stop. It is not part of the state, so otherwise only a replay would rebuild
/// it. It is stored as the progress record of a database without entries: the id of the last block, and then the feed.
/// </summary>
internal sealed class SavedFeed(IStateDisk disk, KeyValueChanges feed)
{
    public const string Name = "feed";

    public void Save(BlockId last)
    {
        var record = new ArrayBufferWriter<byte>();
        record.Write(last.Hash.ToArray());
        feed.Save(record);
        disk.Delete(Name);
        using var database = disk.Open(Name);
        using var batch = database.Begin([record.WrittenMemory]);
        batch.Commit();
    }

    /// <summary>Loads the feed if it ends at the block from which the state has resumed, and deletes it otherwise.</summary>
    public void Load(BlockId? resumed)
    {
        if (resumed is { } last && TryRead() is { } record && record.AsSpan().StartsWith(last.Hash.ToArray()))
            feed.Load(record.AsSpan(Digest.Size));
        else
            disk.Delete(Name);
    }

    private byte[]? TryRead()
    {
        try
        {
            using var database = disk.Has(Name) ? disk.OpenToRead(Name) : null;
            return database?.ReadProgress();
        }
        catch (StoreException)
        {
            // Watches get the changes from other replicas, or start over.
            return null;
        }
    }
}

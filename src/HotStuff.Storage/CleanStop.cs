using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>
/// Clean-stop marker: the digest (32 bytes) of <see cref="FileStatus.IdentityOf"/> and content of RocksDB's <c>CURRENT</c> file.
/// </summary>
/// <remarks>
/// Opening the database, even with an older release, or restoring a copy replaces that file and invalidates the marker. Restoring a whole
/// disk goes undetected.
/// </remarks>
internal static class CleanStop
{
    private static readonly byte[] Key = "clean-stop"u8.ToArray();

    /// <summary>Computes the marker; null if unreadable.</summary>
    public static byte[]? MarkOf(string directory)
    {
        var file = Path.Combine(directory, "CURRENT");
        try
        {
            return Digest.Of([.. FileStatus.IdentityOf(file), .. File.ReadAllBytes(file)]).ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Flushes the marker as the final write.</summary>
    public static void Leave(RocksDatabase database)
    {
        if (MarkOf(database.Path) is not { } mark)
            return;
        using var batch = database.NewBatch();
        batch.Put(Key, mark, database.Meta);
        database.Write(batch, flush: true);
    }

    /// <summary>Durably removes the marker, ahead of other writes. Returns whether it matches the one computed before opening.</summary>
    public static bool Take(RocksDatabase database, byte[]? found)
    {
        if (database.Get(Key, database.Meta) is not { } mark)
            return false;
        using var batch = database.NewBatch();
        batch.Delete(Key, database.Meta);
        database.Write(batch, flush: true);
        return mark.AsSpan().SequenceEqual(found);
    }
}

namespace HotStuff.Storage;

internal static class SnapshotReading
{
    /// <summary>Null if the snapshot is missing or damaged.</summary>
    public static byte[]? ReadAll(this ISnapshotStore store, Digest snapshot)
    {
        using var stream = store.Open(snapshot);
        if (stream is not { Length: <= SnapshotManifest.MaxBytes })
            return null;
        var bytes = new byte[stream.Length];
        try
        {
            stream.ReadExactly(bytes);
            return bytes;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}

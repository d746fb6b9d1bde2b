namespace HotStuff.Storage;

/// <summary>Verifies and counts the chunks of a download, for snapshots in memory and in files.</summary>
internal abstract class PartialSnapshot(SnapshotManifest manifest) : IPartialSnapshot
{
    public SnapshotManifest Manifest { get; } = manifest;

    public IEnumerable<int> Missing => MissingChunks;

    protected SortedSet<int> MissingChunks { get; } = [.. Enumerable.Range(0, manifest.Chunks.Length)];

    public bool Add(int chunk, ReadOnlySpan<byte> bytes)
    {
        if (!Manifest.IsChunk(chunk, bytes))
            return false;
        Store(chunk, bytes.ToArray());
        MissingChunks.Remove(chunk);
        return true;
    }

    public StoredSnapshot Complete() =>
        MissingChunks.Count == 0 ? Install() : throw new InvalidOperationException($"{Missing.Count()} pieces of {Manifest} are missing.");

    public abstract void Dispose();

    protected abstract void Store(int chunk, byte[] bytes);

    protected abstract StoredSnapshot Install();
}

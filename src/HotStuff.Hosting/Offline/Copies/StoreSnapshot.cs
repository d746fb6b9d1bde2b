using HotStuff.Consensus;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>A snapshot in a stopped node's stores. Its records have no offsets.</summary>
internal sealed class StoreSnapshot(
    ISnapshotStore snapshots, IStateDisk disk, CheckpointCertificate checkpoint, SnapshotManifest manifest, KnownEpochs epochs)
    : CertifiedSnapshot(checkpoint, manifest, epochs)
{
    public override IEnumerable<FileRecord> ReadAll() => ReadChunks().Concat(IsPaged() ? ReadPages() : []);

    protected override IEnumerable<FileRecord> ReadChunks() => Enumerable.Range(0, Manifest.Chunks.Length)
        .Select(index => snapshots.ReadChunkOrThrow(Manifest.Digest, index) ?? throw Altered($"chunk {index} is invalid"))
        .Select(chunk => new FileRecord(RecordKind.Chunk, chunk, 0, 0));

    protected override StoreException Altered(string how) => new($"the checkpoint at height {Manifest.Height.Number} is damaged: {how}");

    private IEnumerable<FileRecord> ReadPages()
    {
        var name = Checkpoints.NameOf(Manifest.Height, Manifest.Block);
        using var entries = disk.Has(name) ? disk.OpenToRead(name) : throw Altered($"state/{name} is missing");
        using var finder = new PageFinder(entries);
        foreach (var page in ReadIndex())
        {
            yield return finder.Find(page).ToArray() is [_, ..] found
                ? new FileRecord(RecordKind.Pages, found, 0, 0)
                : throw Altered("a page of the state differs from its certified digest");
        }
    }
}

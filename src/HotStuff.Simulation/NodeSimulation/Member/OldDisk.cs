using System.Buffers;
using HotStuff.StateStore;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.NodeSimulation;

/// <summary>A copy of a replica's data directory, from which blocks and snapshots can be served without any check.</summary>
internal sealed class OldDisk(Drive original) : IServedStore
{
    private readonly Drive _copy = original.BackUp();

    // A reader does not see later writes.
    private readonly Dictionary<string, IEntryDatabase> _databases =
        original.State.Names.ToDictionary(name => name, original.State.OpenToRead, StringComparer.Ordinal);

    public Height CommittedHeight => _copy.Blocks.CommittedHeight;

    public Height OldestHeight => _copy.Blocks.OldestHeight;

    public CheckpointCertificate? Checkpoint => Newest?.Certificate;

    public IEnumerable<Block> Blocks => _copy.StoredBlocks;

    private StoredSnapshot? Newest => _copy.Snapshots.All.LastOrDefault(stored => stored.Certificate is not null);

    public Block? Find(BlockId id) => _copy.Blocks.Find(id);

    public Block? FindCommitted(Height height) => _copy.Blocks.FindCommitted(height);

    public StoredSnapshot? FindSnapshot(Digest snapshot) => _copy.Snapshots.All.FirstOrDefault(one => one.Manifest.Digest == snapshot);

    public long StateBytes(SnapshotManifest manifest) => manifest.Size;

    public ReadOnlyMemory<byte> ReadChunk(SnapshotManifest manifest, int chunk) => _copy.Snapshots.ReadChunk(manifest.Digest, chunk);

    public ReadOnlyMemory<byte> ReadPages(SnapshotManifest manifest, ReadOnlyMemory<byte> runs) =>
        _databases.TryGetValue(NameOf(manifest), out var entries) ? PageRequest.Answer(entries, runs.Span, manifest.ChunkBytes) : default;

    public void CopyCheckpointTo(Drive drive)
    {
        if (Newest is not (var manifest, { } certificate))
            return;
        drive.Snapshots.Write(manifest, new ReadOnlySequence<byte>(_copy.Snapshots.ReadAll(manifest.Digest)!));
        drive.Snapshots.Certify(certificate);
        if (drive.State.Has(NameOf(manifest)) || !_databases.TryGetValue(NameOf(manifest), out var entries))
            return;
        using var database = drive.State.Open(NameOf(manifest));
        using var batch = database.Begin([entries.ReadProgress()]);
        using var entry = entries.OpenCursor();
        for (entry.Seek([]); entry.IsValid; entry.Next())
            batch.Put(entry.Key, entry.Value);
        batch.Commit();
    }

    private static string NameOf(SnapshotManifest manifest) => Checkpoints.NameOf(manifest.Height, manifest.Block);
}

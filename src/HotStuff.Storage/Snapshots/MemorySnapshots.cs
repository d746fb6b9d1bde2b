using System.Buffers;

namespace HotStuff.Storage;

/// <summary>Snapshots in memory.</summary>
internal sealed class MemorySnapshots : ISnapshotStore
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<Height, InMemory> _all = [];

    public IReadOnlyList<StoredSnapshot> All
    {
        get
        {
            lock (_gate)
                return [.. _all.Values.Select(stored => stored.Snapshot)];
        }
    }

    public StoredSnapshot Write(SnapshotManifest manifest, ReadOnlySequence<byte> contents) =>
        Find(manifest.Digest)?.Snapshot ?? Install(new StoredSnapshot(manifest, null), Chunks(manifest, contents));

    public ISnapshotWriter Begin(Block block, int chunkBytes) => new Taking(this, block, chunkBytes);

    public void Certify(CheckpointCertificate certificate)
    {
        lock (_gate)
        {
            if (_all.TryGetValue(certificate.Height, out var stored) && stored.Snapshot.Manifest.Digest == certificate.Statement.Snapshot)
                _all[certificate.Height] = stored with { Snapshot = stored.Snapshot with { Certificate = certificate } };
        }
    }

    public byte[]? ReadChunk(Digest snapshot, int chunk) =>
        Find(snapshot) is { } stored && (uint)chunk < (uint)stored.Chunks.Length ? stored.Chunks[chunk].ToArray() : null;

    public IPartialSnapshot Fetch(SnapshotManifest manifest, CheckpointCertificate certificate) => new Partial(this, manifest, certificate);

    public void Prune(Height below)
    {
        lock (_gate)
        {
            foreach (var height in _all.Keys.Where(height => height < below).ToList())
                _all.Remove(height);
        }
    }

    public void Remove(Digest snapshot)
    {
        lock (_gate)
        {
            if (Find(snapshot) is { } found)
                _all.Remove(found.Snapshot.Height);
        }
    }

    private InMemory? Find(Digest snapshot)
    {
        lock (_gate)
            return _all.Values.FirstOrDefault(stored => stored.Snapshot.Manifest.Digest == snapshot);
    }

    private StoredSnapshot Install(StoredSnapshot snapshot, byte[][] chunks)
    {
        lock (_gate)
            _all[snapshot.Height] = new InMemory(snapshot, chunks);
        return snapshot;
    }

    private static byte[][] Chunks(SnapshotManifest manifest, ReadOnlySequence<byte> contents) =>
    [
        .. Enumerable.Range(0, manifest.Chunks.Length)
            .Select(chunk => contents.Slice(manifest.StartOf(chunk), manifest.LengthOf(chunk)).ToArray()),
    ];

    private sealed record InMemory(StoredSnapshot Snapshot, byte[][] Chunks);

    private sealed class Partial(MemorySnapshots store, SnapshotManifest manifest, CheckpointCertificate certificate)
        : PartialSnapshot(manifest)
    {
        private readonly byte[][] _chunks = new byte[manifest.Chunks.Length][];

        public override void Dispose()
        {
        }

        protected override void Store(int chunk, byte[] bytes) => _chunks[chunk] = bytes;

        protected override StoredSnapshot Install() => store.Install(new StoredSnapshot(Manifest, certificate), _chunks);
    }

    // Writes directly into chunks to avoid a second copy.
    private sealed class Taking(MemorySnapshots store, Block block, int chunkBytes) : ISnapshotWriter
    {
        private readonly ChunkDigests _digests = new(chunkBytes);
        private readonly List<byte[]> _chunks = [];
        private readonly ArrayBufferWriter<byte> _next = new(chunkBytes);

        public long Size => _digests.Size;

        public void Write(ReadOnlySequence<byte> bytes)
        {
            foreach (var memory in bytes)
            {
                _digests.Add(memory.Span);
                for (var rest = memory.Span; !rest.IsEmpty;)
                {
                    var taken = rest[..Math.Min(rest.Length, chunkBytes - _next.WrittenCount)];
                    _next.Write(taken);
                    rest = rest[taken.Length..];
                    if (_next.WrittenCount == chunkBytes)
                        EndChunk();
                }
            }
        }

        public StoredSnapshot Complete()
        {
            if (_next.WrittenCount > 0)
                EndChunk();
            var manifest = SnapshotManifest.Of(block, _digests);
            return store.Find(manifest.Digest)?.Snapshot ?? store.Install(new StoredSnapshot(manifest, null), [.. _chunks]);
        }

        public void Dispose() => _digests.Dispose();

        private void EndChunk()
        {
            _chunks.Add(_next.WrittenSpan.ToArray());
            _next.ResetWrittenCount();
        }
    }
}

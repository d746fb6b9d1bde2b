using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <content>Writing local snapshots.</content>
internal sealed partial class MemorySnapshots
{
    public ISnapshotWriter Begin(Block block, int chunkBytes) => new Taking(this, block, chunkBytes);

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
            return store.Find(manifest.Digest)?.Snapshot ?? store.Keep(new StoredSnapshot(manifest, null), [.. _chunks]);
        }

        public void Dispose() => _digests.Dispose();

        private void EndChunk()
        {
            _chunks.Add(_next.WrittenSpan.ToArray());
            _next.ResetWrittenCount();
        }
    }
}

using System.Buffers;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <content>Writing local snapshots.</content>
internal sealed partial class SnapshotFiles
{
    public StoredSnapshot Write(SnapshotManifest manifest, ReadOnlySequence<byte> contents)
    {
        using var file = Begin(_ => manifest, manifest.ChunkBytes);
        file.Write(contents);
        return file.Complete();
    }

    public ISnapshotWriter Begin(Block block, int chunkBytes) => Begin(digests => SnapshotManifest.Of(block, digests), chunkBytes);

    private TakenFile Begin(Func<ChunkDigests, SnapshotManifest> manifest, int chunkBytes) => Try("written", () =>
    {
        lock (_gate)
        {
            _taking?.Dispose();
            return _taking = new TakenFile(this, PathOf(Taken + Data + New), chunkBytes, manifest);
        }
    });

    private sealed class TakenFile(SnapshotFiles files, string path, int chunkBytes, Func<ChunkDigests, SnapshotManifest> manifest)
        : ISnapshotWriter
    {
        private readonly ChunkDigests _digests = new(chunkBytes);
        private readonly SafeFileHandle _file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.None);
        private bool _isOver;

        public long Size => _digests.Size;

        public void Write(ReadOnlySequence<byte> bytes) => Try(() =>
        {
            foreach (var memory in bytes)
            {
                RandomAccess.Write(_file, memory.Span, _digests.Size);
                _digests.Add(memory.Span);
            }

            return true;
        });

        public StoredSnapshot Complete() => Try(() =>
        {
            files.Flush(_file);
            _file.Dispose();
            var whole = manifest(_digests);
            // Replay after a restart takes the same snapshot again; keep its certificate.
            var kept = files.Install(new StoredSnapshot(whole, files.Find(whole.Digest)?.Certificate), path);
            Dispose();
            return kept;
        });

        public void Dispose()
        {
            if (_isOver)
                return;
            _isOver = true;
            _file.Dispose();
            _digests.Dispose();
            // No-op after completion.
            File.Delete(path);
        }

        private T Try<T>(Func<T> action) => files.Try("written", () =>
        {
            try
            {
                return action();
            }
            catch
            {
                // Free the space: the disk may be full.
                Dispose();
                throw;
            }
        });
    }
}

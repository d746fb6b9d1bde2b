using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <content>Downloading snapshots.</content>
internal sealed partial class SnapshotFiles
{
    public IPartialSnapshot Fetch(SnapshotManifest manifest, CheckpointCertificate certificate) => Try("written", () =>
    {
        var wanted = new StoredSnapshot(manifest, certificate);
        lock (_gate)
        {
            // End the previous download, which must not complete with this one's bytes.
            _fetching?.Dispose();
            if (ReadHead(PathOf(Partial + Head))?.Manifest.Digest != manifest.Digest)
                RemovePartial();

            Place(WriteHead(Partial, wanted));
            var file = File.OpenHandle(PathOf(Partial + Data), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            return _fetching = new PartialFile(this, wanted, file).Resume();
        }
    });

    /// <summary>Restores a download that crashed between renaming its data and placing its head.</summary>
    private void RecoverFetched()
    {
        if (ReadHead(PathOf(Partial + Head)) is not { } fetched || _all.ContainsKey(fetched.Height) || File.Exists(PathOf(Partial + Data)))
            return;
        var data = PathOf(NameOf(fetched.Height) + Data);
        if (File.Exists(data))
            File.Move(data, PathOf(Partial + Data));
    }

    private void RemovePartial()
    {
        File.Delete(PathOf(Partial + Head));
        File.Delete(PathOf(Partial + Data));
    }

    private sealed class PartialFile(SnapshotFiles files, StoredSnapshot snapshot, SafeFileHandle file) : PartialSnapshot(snapshot.Manifest)
    {
        public bool IsOpen => !file.IsClosed;

        /// <summary>Recognizes existing chunks by digest.</summary>
        public PartialFile Resume()
        {
            var buffer = new byte[Manifest.ChunkBytes];
            for (var chunk = 0; chunk < Manifest.Chunks.Length; chunk++)
            {
                var read = RandomAccess.Read(file, buffer.AsSpan(0, Manifest.LengthOf(chunk)), Manifest.StartOf(chunk));
                if (Manifest.IsChunk(chunk, buffer.AsSpan(0, read)))
                    MissingChunks.Remove(chunk);
            }

            return this;
        }

        public override void Dispose() => file.Dispose();

        protected override void Store(int chunk, byte[] bytes) =>
            files.Try("written", () => RandomAccess.Write(file, bytes, Manifest.StartOf(chunk)));

        protected override StoredSnapshot Install() => files.Try("written", () =>
        {
            RandomAccess.SetLength(file, Manifest.Size);
            try
            {
                files.Flush(file);
            }
            catch (IOException)
            {
                // Discard the download after a failed fsync. If it were resumed, it would find its chunks in the page cache, although they
                // never reached the disk.
                file.Dispose();
                files.RemovePartial();
                throw;
            }

            file.Dispose();
            var installed = files.Install(snapshot, files.PathOf(Partial + Data));
            File.Delete(files.PathOf(Partial + Head));
            return installed;
        });
    }
}

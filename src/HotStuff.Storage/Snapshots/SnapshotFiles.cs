using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>
/// Snapshots as files: HEIGHT.data (bytes) and HEIGHT.head (manifest, certificate). A snapshot exists once its head is atomically placed,
/// after the data is durable. Downloads use fetch.head and fetch.data. Unfinished files (.new) are deleted on open.
/// </summary>
internal sealed partial class SnapshotFiles : ISnapshotStore, IDisposable
{
    private const string Partial = "fetch";
    private const string Taken = "taken";
    private const string Head = ".head";
    private const string Data = ".data";
    private const string New = ".new";

    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly ChainId _chain;
    private readonly bool _flushes;
    private readonly SortedDictionary<Height, StoredSnapshot> _all = [];
    private TakenFile? _taking;
    private PartialFile? _fetching;

    /// <exception cref="StoreException">The directory cannot be used, or a newer version wrote to it.</exception>
    public SnapshotFiles(string directory, ChainId chain, bool flushes)
    {
        _directory = directory;
        _chain = chain;
        _flushes = flushes;
        Try("read", () =>
        {
            Directory.CreateDirectory(directory);
            foreach (var file in Directory.EnumerateFiles(directory, "*" + Head))
                Open(file);
            RecoverFetched();
            HashSet<string> known = [.. _all.Keys.Select(NameOf).Append(Partial).SelectMany(name => new[] { name + Head, name + Data })];
            foreach (var file in Directory.EnumerateFiles(directory).Where(file => !known.Contains(Path.GetFileName(file))))
                File.Delete(file);
            // The previous process may have placed a head and then failed to fsync the directory.
            if (flushes)
                DurableFile.FlushDirectory(directory);
        });
    }

    public IReadOnlyList<StoredSnapshot> All
    {
        get
        {
            lock (_gate)
                return [.. _all.Values];
        }
    }

    public void Certify(CheckpointCertificate certificate)
    {
        lock (_gate)
        {
            if (!_all.TryGetValue(certificate.Height, out var snapshot) || snapshot.Manifest.Digest != certificate.Statement.Snapshot)
                return;
            var certified = snapshot with { Certificate = certificate };
            Try("written", () => Place(WriteHead(NameOf(snapshot.Height), certified)));
            _all[snapshot.Height] = certified;
        }
    }

    public byte[]? ReadChunk(Digest snapshot, int chunk)
    {
        try
        {
            return ReadChunkOrThrow(snapshot, chunk);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The snapshot stays, because errors such as descriptor exhaustion are transient.
            return null;
        }
    }

    public byte[]? ReadChunkOrThrow(Digest snapshot, int chunk)
    {
        if (Find(snapshot) is not { Manifest: var manifest } || (uint)chunk >= (uint)manifest.Chunks.Length)
            return null;
        var bytes = new byte[manifest.LengthOf(chunk)];
        return Read(manifest, manifest.StartOf(chunk), bytes) && manifest.IsChunk(chunk, bytes) ? bytes : Forget(manifest);
    }

    public void Prune(Height below)
    {
        lock (_gate)
        {
            foreach (var height in _all.Keys.Where(height => height < below).ToList())
                Remove(height);
            if (_fetching is not { IsOpen: true } && ReadHead(PathOf(Partial + Head)) is { } given && given.Height < below)
                Try("removed", RemovePartial);
        }
    }

    public void Remove(Digest snapshot)
    {
        lock (_gate)
        {
            if (Find(snapshot) is { } found)
                Remove(found.Height);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _fetching?.Dispose();
            _taking?.Dispose();
        }
    }

    private static string NameOf(Height height) => height.Number.ToString("d19", CultureInfo.InvariantCulture);

    private string PathOf(string name) => Path.Combine(_directory, name);

    private StoredSnapshot? Find(Digest snapshot)
    {
        lock (_gate)
            return _all.Values.FirstOrDefault(one => one.Manifest.Digest == snapshot);
    }

    private void Open(string file)
    {
        if (ReadHead(file) is not { } snapshot || Path.GetFileNameWithoutExtension(file) != NameOf(snapshot.Height))
            return;
        var data = new FileInfo(Path.ChangeExtension(file, Data));
        if (data.Exists && data.Length == snapshot.Manifest.Size)
            _all.Add(snapshot.Height, snapshot);
    }

    private StoredSnapshot? ReadHead(string path)
    {
        var file = new FileInfo(path);
        return file.Exists && file.Length <= SnapshotHead.MaxSize ? SnapshotHead.TryDecode(_chain, File.ReadAllBytes(path), path) : null;
    }

    /// <summary>Installs an fsynced data file as a snapshot.</summary>
    private StoredSnapshot Install(StoredSnapshot snapshot, string data)
    {
        lock (_gate)
        {
            var name = NameOf(snapshot.Height);
            // Write first, so a full disk leaves the existing snapshot intact.
            var head = WriteHead(name, snapshot);
            // Delete the old head file first, so that it never accompanies the new data file.
            _all.Remove(snapshot.Height);
            File.Delete(PathOf(name + Head));
            File.Move(data, PathOf(name + Data), overwrite: true);
            Place(head);
            _all[snapshot.Height] = snapshot;
            return snapshot;
        }
    }

    /// <summary>Writes a temporary head and returns its path.</summary>
    private string WriteHead(string name, StoredSnapshot snapshot)
    {
        var head = PathOf(name + Head + New);
        using var file = File.OpenHandle(head, FileMode.Create, FileAccess.Write);
        RandomAccess.Write(file, SnapshotHead.Encode(_chain, snapshot), 0);
        Flush(file);
        return head;
    }

    private void Place(string head)
    {
        File.Move(head, head[..^New.Length], overwrite: true);
        if (_flushes)
            DurableFile.FlushDirectory(_directory);
    }

    private void Flush(SafeFileHandle file)
    {
        if (_flushes)
            DurableFile.Flush(file);
    }

    /// <summary>Returns false for missing bytes.</summary>
    private bool Read(SnapshotManifest manifest, long start, Span<byte> bytes)
    {
        try
        {
            using var file = File.OpenHandle(PathOf(NameOf(manifest.Height) + Data));
            for (var done = 0; done < bytes.Length;)
            {
                var read = RandomAccess.Read(file, bytes[done..], start + done);
                if (read == 0)
                    return false;
                done += read;
            }

            return true;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    private byte[]? Forget(SnapshotManifest manifest)
    {
        Remove(manifest.Digest);
        return null;
    }

    private void Remove(Height height)
    {
        _all.Remove(height);
        Try("removed", () =>
        {
            // Head first: the next open deletes headless data.
            File.Delete(PathOf(NameOf(height) + Head));
            File.Delete(PathOf(NameOf(height) + Data));
        });
    }

    private void Try(string what, Action action) => Try(what, () =>
    {
        action();
        return true;
    });

    private T Try<T>(string what, Func<T> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StoreException(
                $"A snapshot in {_directory} cannot be {what} ({e.Message.ReplaceLineEndings(" ")}): "
                + $"{FileErrors.RemedyFor(e) ?? "check the directory and its disk"}, then start again.",
                e);
        }
    }
}

/// <summary>File with a snapshot's manifest and optional certificate.</summary>
/// <remarks>
/// Big-endian: tag "hotstuff/snapshot-head", version (1 byte, 1), chain (32), manifest length (4), manifest, certificate (presence byte;
/// epoch 8, height 8, block 32, snapshot 32, signature length 2, signature), SHA-256 of everything before (32). Later versions must not
/// move tag, version or checksum.
/// </remarks>
internal static class SnapshotHead
{
    private const byte Version = 1;
    private const int Statement = 8 + 8 + Digest.Size + Digest.Size;

    private static ReadOnlySpan<byte> Tag => "hotstuff/snapshot-head"u8;

    public static long MaxSize => 1024 + Signature.MaxSize + SnapshotManifest.MaxStoredBytes;

    public static byte[] Encode(ChainId chain, StoredSnapshot snapshot)
    {
        var manifest = snapshot.Manifest.Encoded.Span;
        var certificate = snapshot.Certificate;
        var buffer = new byte[
            1 + Tag.Length + 1 + Digest.Size + 4 + manifest.Length + 1 + Statement + 2
            + (certificate?.Signature.Bytes.Length ?? 0) + Digest.Size];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Byte(Version);
        writer.Digest(chain.Hash);
        writer.Int32(manifest.Length);
        writer.Bytes(manifest);
        if (writer.Presence(certificate is not null))
        {
            writer.Write(certificate!.Statement);
            writer.Write(certificate.Signature);
        }

        return writer.Seal(buffer);
    }

    /// <summary>Returns null if corrupt or of another chain.</summary>
    /// <exception cref="StoreException">A newer version wrote the file.</exception>
    public static StoredSnapshot? TryDecode(ChainId chain, ReadOnlySpan<byte> encoded, string file)
    {
        if (!RecordFields.IsSealed(encoded))
            return null;
        var reader = new CanonicalReader(encoded[..^Digest.Size]);
        if (!reader.HasTag(Tag))
            return null;
        if (reader.Byte() is var version and > Version)
            throw new StoreException(
                $"The snapshot {file} has version {version}, but this binary reads only versions up to {Version}: "
                + "use the newer binary that wrote it.");
        if (new ChainId(reader.Digest()) != chain || SnapshotManifest.TryDecode(reader.Take(reader.Int32())) is not { } manifest)
            return null;
        var certificate = reader.Byte() == 1 ? new CheckpointCertificate(reader.ReadCheckpoint(), reader.ReadSignature()) : null;
        return reader.AtEnd && (certificate is null || certificate.Statement.Snapshot == manifest.Digest)
            ? new StoredSnapshot(manifest, certificate)
            : null;
    }
}

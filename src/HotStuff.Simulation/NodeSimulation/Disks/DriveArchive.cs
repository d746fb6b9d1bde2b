using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Gives a node's archive the faults of its <see cref="Drive"/>. The bytes are in real files, so that the real audit can read them, but
/// only this class decides which of them are durable.
/// </summary>
internal sealed class DriveArchive(NodeWorld world, SimulatedNode node) : ArchiveDisk
{
    // The files with writes since their last fsync, and their durable lengths.
    private readonly SortedDictionary<string, long> _unsynced = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unnamed = new(StringComparer.Ordinal);

    // The bytes of failed fsyncs. As on Linux, reads return them for a while, but they reach the disk only if they are written again.
    private readonly Dictionary<string, (long From, long To)> _onlyCached = new(StringComparer.Ordinal);

    public bool FailsNextFsync { get; set; }

    public override void Replace(string path, string text)
    {
        Access();
        File.WriteAllText(path, text);
    }

    public override FileStream Open(string path, FileMode mode)
    {
        Access();
        if (mode == FileMode.CreateNew)
        {
            _unnamed.Add(path);
            _onlyCached.Remove(path);
        }

        return new FaultyFile(this, path, mode);
    }

    public override void Flush(FileStream file)
    {
        Access();
        if (FailsNextFsync && _unsynced.TryGetValue(file.Name, out var durable))
        {
            FailsNextFsync = false;
            _onlyCached[file.Name] = (durable, file.Length);
            world.Count("archive fsyncs failed");
            throw new IOException(node.Drive.Fail("fsync failed").Message);
        }

        if (_onlyCached.Remove(file.Name, out var lost) && Math.Min(lost.To, file.Length) - lost.From is > 0 and var bytes)
            RandomAccess.Write(file.SafeFileHandle, new byte[bytes], lost.From);
        _unsynced.Remove(file.Name);
    }

    public override void FlushName(string path)
    {
        Access();
        _unnamed.RemoveWhere(file => Path.GetDirectoryName(file) == Path.GetDirectoryName(path));
    }

    /// <summary>Keeps a random prefix of the unsynced writes, and may leave zeros in place of the rest.</summary>
    public void LosePower(Dice dice)
    {
        foreach (var path in _unnamed.Where(_ => dice.Chance(500)))
            File.Delete(path);
        foreach (var (path, durable) in _unsynced.Where(file => File.Exists(file.Key)))
        {
            using var file = File.OpenWrite(path);
            var written = (int)file.Length;
            file.SetLength(dice.Between((int)Math.Min(durable, written), written));
            if (file.Length == written || dice.Chance(500))
                continue;
            file.SetLength(written);
            world.Count("archives left with zeros");
        }

        _unsynced.Clear();
        _unnamed.Clear();
        _onlyCached.Clear();
    }

    private void Access()
    {
        try
        {
            node.Drive.Access(SimulatedProcess.Current, isWrite: true);
        }
        catch (Storage.StoreException failure)
        {
            world.Count("archive writes failed");
            throw new IOException(failure.Message, failure);
        }
    }

    private sealed class FaultyFile(DriveArchive disk, string path, FileMode mode)
        : FileStream(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0)
    {
        // In a derived class, the other overloads call this one.
        public override void Write(byte[] buffer, int offset, int count)
        {
            disk.Access();
            // A power loss cannot harm durable bytes that are overwritten with themselves.
            var old = new byte[count];
            if (RandomAccess.Read(SafeFileHandle, old, Position) < count || !buffer.AsSpan(offset, count).SequenceEqual(old))
                disk._unsynced[Name] = Math.Min(Position, disk._unsynced.GetValueOrDefault(Name, long.MaxValue));
            if (disk._onlyCached.TryGetValue(Name, out var lost) && Position <= lost.From)
                disk._onlyCached[Name] = lost with { From = Math.Max(lost.From, Position + count) };
            base.Write(buffer, offset, count);
        }
    }
}

using HotStuff.Cluster;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>What can happen to an archive, besides the faults of the node's <see cref="Drive"/>.</summary>
internal enum ArchiveFault
{
    FailedFsync,
    FinishedFilesMoved,
    AllFilesMoved,
    OpenFileTruncated,
    SecondWriter,
    Unmounted,
}

/// <summary>One node's archive and cold storage. No fault destroys a block, so together they must have all that the node deleted.</summary>
internal sealed class ArchiveVolume(NodeWorld world, SimulatedNode node, string root) : IDisposable
{
    private readonly DriveArchive _disk = new(world, node);
    private readonly List<string> _cold = [];
    private readonly List<Block> _deleted = [];
    private ArchivedStore? _open;
    private Drive _drive = node.Drive;
    private int _replacedDrives;

    public string Live => Folder("archive");

    /// <summary>The cold storage, and then the archive.</summary>
    public IEnumerable<string> Directories => [.. _cold, Live];

    private string Unmounted => Path.Combine(root, "unmounted");

    public ArchivedStore Open(IReplicaStore store, KnownEpochs epochs)
    {
        _replacedDrives += node.Drive == _drive ? 0 : 1;
        _drive = node.Drive;
        _drive.HasFailed |= Directory.Exists(Unmounted);
        var directory = new ArchiveDirectory(Live, Folder($"data-{_replacedDrives}"), SimulatedProcess.Current, _disk);
        return _open = new ArchivedStore(store, directory, world.Genesis, epochs, fileBytes: 16 * 1024);
    }

    /// <summary>Closes the files of a process that has died.</summary>
    public void Close(bool losesPower)
    {
        Dispose();
        if (losesPower)
            _disk.LosePower(node.Machine.Dice);
    }

    public void NoteDeletion(Height below)
    {
        // With another drive, the node may fetch blocks that are in an old gap of its archive.
        if (_replacedDrives == 0)
            _deleted.AddRange(_drive.StoredBlocks.Where(block => block.Height < below && block.Height <= _drive.Blocks.CommittedHeight));
    }

    /// <summary>A block that the node has deleted, and that is in none of its files; null if there is none.</summary>
    public Block? FindLostBlock()
    {
        var kept = Directories.SelectMany(FilesIn).SelectMany(BlocksIn).ToHashSet();
        return _deleted.Find(block => !kept.Contains(block.Id));
    }

    /// <summary>Does nothing unless the node is writing its archive.</summary>
    public void Inject(ArchiveFault fault, TimeSpan duration)
    {
        if (!(_open?.Status.Height > Height.Genesis) || _drive.HasFailed || node.Node?.WhenStopped.IsCompleted != false)
            return;
        world.Note($"the archive of {node.Id} has the fault {fault}");
        world.Count("archive faults");
        switch (fault)
        {
            case ArchiveFault.FailedFsync:
                _disk.FailsNextFsync = true;
                world.Agenda.Schedule(duration, () => _disk.FailsNextFsync = false);
                break;
            case ArchiveFault.FinishedFilesMoved:
                CopyToColdStorage(file => !file.IsOpen, File.Delete);
                break;
            case ArchiveFault.AllFilesMoved:
                CopyToColdStorage(_ => true, File.Delete);
                break;
            case ArchiveFault.OpenFileTruncated:
                CopyToColdStorage(
                    file => file.IsOpen, path => File.Open(path, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose());
                break;
            case ArchiveFault.SecondWriter:
                StartSecondWriter();
                break;
            default:
                Unmount(duration);
                break;
        }
    }

    public void Dispose()
    {
        _open?.Dispose();
        _open = null;
    }

    private static IEnumerable<ArchiveFile> FilesIn(string archive) => ArchiveFile.BranchesOf(archive).SelectMany(ArchiveFile.In);

    private IEnumerable<BlockId> BlocksIn(ArchiveFile file)
    {
        using var stream = file.OpenToRead();
        var records = new RecordFile(stream, file.Path, ArchiveFile.FileType);
        for (var offset = records.Start; ArchiveFile.TryReadIntact(records, offset) is { } record; offset = record.Next)
        {
            if (record.Kind == RecordKind.Block)
                yield return Block.TryDecode(world.Genesis.ChainId, world.Genesis.Limits.Largest, record.Content)!.Id;
        }
    }

    private void CopyToColdStorage(Func<ArchiveFile, bool> isTaken, Action<string> afterCopy)
    {
        _cold.Add(Folder($"cold-{_cold.Count}"));
        foreach (var file in FilesIn(Live).Where(isTaken).ToList())
        {
            var copy = new FileInfo(Path.Combine(_cold[^1], Path.GetRelativePath(Live, file.Path)));
            copy.Directory!.Create();
            File.Copy(file.Path, copy.FullName);
            afterCopy(file.Path);
            world.Count("archive files taken");
            _drive.HasFailed |= file.IsOpen;
        }
    }

    private void StartSecondWriter()
    {
        try
        {
            new ArchiveDirectory(Live, Folder("other-data"), node.Process!, _disk).Dispose();
            world.Fail(Checks.Auditable, $"a second node may write the archive of {node.Id}");
        }
        catch (StoreException)
        {
            world.Count("second archive writers rejected");
        }
    }

    /// <summary>The node restarts with an empty mount point. The volume later hides whatever the node has written there.</summary>
    private void Unmount(TimeSpan duration)
    {
        var drives = _replacedDrives;
        node.Crash(TimeSpan.Zero, losesPower: false);
        Directory.Move(Live, Unmounted);
        world.Agenda.Schedule(duration, () =>
        {
            node.Crash(TimeSpan.Zero, losesPower: false);
            // A new data directory cannot know that a volume is missing, so its operator keeps both archives.
            if (drives != _replacedDrives)
            {
                _cold.Add(Path.Combine(root, $"cold-{_cold.Count}"));
                Directory.Move(Unmounted, _cold[^1]);
                return;
            }

            Directory.Delete(Live, recursive: true);
            Directory.Move(Unmounted, Path.Combine(root, "archive"));
        });
    }

    private string Folder(string name) => Directory.CreateDirectory(Path.Combine(root, name)).FullName;
}

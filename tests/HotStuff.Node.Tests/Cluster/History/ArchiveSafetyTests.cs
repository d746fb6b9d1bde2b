using HotStuff.Consensus;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>What disks, operators and their jobs do to an archive, while a node writes it or an audit reads it.</summary>
[Trait("Run", "long")]
public sealed class ArchiveSafetyTests : IDisposable
{
    // Three or four blocks.
    private const long SmallFiles = 1000;

    private static readonly ForkedChain Chain = new();

    private readonly TemporaryDirectory _files = new();
    private readonly CachingDisk _disk = new();
    private MemoryStore _blocks = new(Chain.Genesis.ChainId);
    private ArchivedStore? _node;

    private string Archive => _files.File("archive");

    private string OpenFile => ArchiveFile.In(Archive)[^1].Path;

    public void Dispose()
    {
        _node?.Dispose();
        _blocks.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(700)]
    public void A_node_keeps_the_blocks_that_a_full_archive_lacks_and_archives_them_when_there_is_space(int freeBytes)
    {
        Start(SmallFiles);
        Advance(4);
        _disk.FreeBytes = freeBytes;
        _node!.Commit(Chain.Lost[4..10]);

        Assert.False(_node.ArchiveSome());
        AssertFails("free space and start again", () => _node.Restart(Chain.Lost[11]));
        _node.Prune(new Height(10));

        Assert.Equal((true, new Height(4)), (_node.IsFull, _blocks.OldestHeight));
        Assert.Contains("No space left", Assert.Single(_node.Warnings), StringComparison.Ordinal);
        _disk.FreeBytes = int.MaxValue;
        Advance(12);
        Assert.False(_node.IsFull);
        AssertAllBlocksIn(Archive);
    }

    [Fact]
    public void The_bytes_of_a_failed_fsync_are_written_again_before_their_blocks_are_pruned()
    {
        Start();
        Advance(4);
        _disk.FailsNextFsync = true;
        AssertStopsWithoutPruning("fsync failed: Input/output error; check the disk, then start again");

        Start();
        Advance(12);

        AssertAllBlocksIn(Archive);
    }

    [Fact]
    public void A_history_begins_at_no_backup_that_a_restore_has_given_up_or_that_is_newer_than_the_archive()
    {
        Start();
        Advance(12);
        RestoreAndSalvage("archive");
        var (folder, skipped) = (Directory.CreateDirectory(_files.File("backups")).FullName, new List<string>());
        foreach (var (name, blocks, checkpoint) in ((string, int, int)[])[("kept", 4, 2), ("lost", 6, 3), ("newer", 12, 8)])
            File.WriteAllBytes($"{folder}/{name}.backup", Chain.BackupOf(Chain.Lost[..blocks], Chain.First, checkpoint).ToArray());

        var nearest = NearestBackup.In(folder, new(Height: 10), [Archive], Chain.Genesis, WorkProgress.None, skipped.Add);

        Assert.Equal("kept.backup", Path.GetFileName(nearest));
        Assert.Matches("newer.backup: .*no later block.*lost.backup: .*another history", string.Join(' ', skipped));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(6, true)]
    public void A_gap_before_a_new_branch_is_reported_although_abandoned_blocks_have_its_heights(int snapshot, bool hasGap)
    {
        Start();
        Advance(12);
        _node!.Dispose();
        _blocks = new MemoryStore(Chain.Genesis.ChainId);
        _blocks.Keep(Chain.Restored.HandoverOf(Epoch.Genesis)!);
        _node = new ArchivedStore(_blocks, OpenDirectory("archive", "emptied"), Chain.Genesis, new KnownEpochs(Chain.Genesis, _blocks.Handovers));

        _node.Restart(Chain.Kept[snapshot - 1]);
        _node.Commit(Chain.Kept[snapshot..]);
        _node.ArchiveSome();

        Assert.Equal(hasGap, _node.Warnings.Any(line => line.StartsWith("the archive lacks the blocks", StringComparison.Ordinal)));
    }

    [PlatformTheory(Needs.Linux)]
    [InlineData("deleted")]
    [InlineData("truncated")]
    [InlineData("replaced")]
    [InlineData("extended")]
    public void A_node_stops_if_its_open_file_is_changed_and_loses_no_block(string how)
    {
        Start();
        Advance(4);
        var (file, cold) = (OpenFile, CopyTo("cold"));
        if (how is "deleted" or "replaced")
            File.Delete(file);
        if (how is "replaced")
            File.Copy(ArchiveFile.In(cold)[0].Path, file);
        if (how is "truncated" or "extended")
        {
            using var other = new FileStream(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            other.SetLength(how is "truncated" ? 0 : other.Length + 3);
        }

        AssertStopsWithoutPruning("another process has moved, deleted or changed");

        Start();
        Advance(12);
        AssertAllBlocksIn(cold, Archive);
    }

    [Fact]
    public void A_second_node_cannot_open_an_archive_that_is_in_use()
    {
        Start();

        AssertFails("is in use by another node", () => OpenDirectory("archive", "other-data"));
    }

    [Fact]
    public void A_node_notices_that_another_node_has_written_its_archive_meanwhile()
    {
        Start();
        Start(data: "other-data");

        AssertFails("another node has written to it", () => Start());
    }

    [PlatformFact(Needs.Unix)]
    public void A_node_stops_if_a_volume_is_mounted_over_its_archive_even_before_the_first_block()
    {
        Start();
        Directory.Move(Archive, _files.File("hidden"));
        Directory.CreateDirectory(Archive);

        AssertStopsWithoutPruning("is not the archive that this node has written");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_does_not_start_until_the_volume_of_its_archive_is_back(bool hasMountPoint)
    {
        Start();
        Advance(4);
        _node!.Dispose();
        Directory.Move(Archive, _files.File("volume"));
        if (hasMountPoint)
            Directory.CreateDirectory(Archive);

        AssertFails("Mount the archive's volume", () => Start());

        if (hasMountPoint)
            Directory.Delete(Archive);
        Directory.Move(_files.File("volume"), Archive);
        Start();
        Advance(12);
        AssertAllBlocksIn(Archive);
    }

    [Theory]
    [InlineData("archive")]
    [InlineData("another-path")]
    public void An_operator_can_begin_a_new_archive_whose_audit_needs_the_old_one_or_a_backup(string name)
    {
        Start();
        Advance(4);
        _node!.Dispose();
        Directory.Move(Archive, _files.File("old"));
        if (name is "archive")
            File.Delete(_files.File("data/archive.id"));

        Start(archive: name);
        Advance(12);

        Assert.StartsWith("the archive lacks the blocks 1 to 3", Assert.Single(_node.Warnings), StringComparison.Ordinal);
        AssertFails("--backup and a backup of height 3 or later", () => AssertAllBlocksIn(_files.File(name)));
        AssertAllBlocksIn(_files.File("old"), _files.File(name));
    }

    [Fact]
    public void A_node_archives_its_blocks_before_it_skips_to_a_snapshot()
    {
        Start();
        _node!.Commit(Chain.Lost[..11]);

        _node.Restart(Chain.Lost[11]);

        _node.ArchiveSome();
        AssertAllBlocksIn(Archive);
    }

    [Theory]
    [InlineData("archive")]
    [InlineData("empty")]
    public void After_a_restore_the_old_archive_or_an_empty_one_passes_the_audit_from_block_1(string name)
    {
        Start(SmallFiles);
        Advance(12);

        RestoreAndSalvage(name);

        Chain.Genesis.Save(_files.File("genesis.json"));
        var report = new AuditPlan(_files.File("genesis.json"), [_files.File(name)]).Verify();
        Assert.StartsWith("blocks 1 to 6 are committed", report, StringComparison.Ordinal);
    }

    [Fact]
    public void A_branch_is_found_after_an_earlier_one_has_moved_to_cold_storage()
    {
        Start();
        Advance(12);
        RestoreAndSalvage("archive");
        _node!.Dispose();

        Directory.Move(ArchiveFile.Branch(Archive, 1), ArchiveFile.Branch(Archive, 2));

        Assert.Equal(Chain.Kept.Select(block => block.Id), Read(Archive));
        Assert.Equal(ArchiveFile.Branch(Archive, 3), ArchiveFile.NextBranch(Archive));
    }

    [Fact]
    public void A_mirror_with_both_names_of_each_file_can_be_read_and_continued()
    {
        Start(SmallFiles);
        for (var height = 1; height <= 11; height += 2)
        {
            Advance(height);
            CopyTo("mirror");
        }

        Start(SmallFiles, archive: "mirror");
        Advance(12);

        AssertAllBlocksIn(_files.File("mirror"));
    }

    [Fact]
    public void An_outdated_open_file_in_a_mirror_does_not_hide_the_file_that_has_replaced_it()
    {
        Start(SmallFiles);
        _node!.Commit(Chain.Lost[..8]);
        _node.ArchiveSome();
        _node.Prune(new Height(2));
        CopyTo("mirror");
        _node.Dispose();
        ArchiveFile.In(Archive).ForEach(file => File.Delete(file.Path));

        Start();
        Advance(12);

        AssertAllBlocksIn(CopyTo("mirror"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Files_may_be_finished_and_moved_to_cold_storage_during_an_audit(bool areMoved)
    {
        Start(fileBytes: 1);
        Advance(4);
        List<BlockId> read = [];

        foreach (var block in Read(Directory.CreateDirectory(_files.File("cold")).FullName, Archive))
        {
            read.Add(block);
            if (read.Count > 1)
                continue;
            Advance(8);
            foreach (var file in ArchiveFile.In(Archive).Where(file => areMoved && !file.IsOpen))
                File.Move(file.Path, _files.File($"cold/{Path.GetFileName(file.Path)}"));
        }

        Assert.Equal(Chain.Lost[..4].Select(block => block.Id), read.Take(4));
        Advance(12);
        AssertAllBlocksIn(_files.File("cold"), Archive);
    }

    [Fact]
    public void A_copy_of_the_open_file_can_be_read_wherever_it_ends()
    {
        Start(fileBytes: 1);
        Advance(2);
        _node!.Dispose();
        var whole = File.ReadAllBytes(OpenFile);

        for (var length = 0; length < whole.Length; length += 7)
        {
            File.WriteAllBytes(OpenFile, whole[..length]);
            Assert.Equal([Chain.Lost[0].Id], Read(Archive));
        }
    }

    private static IEnumerable<BlockId> Read(params string[] archives)
    {
        var reader = new ArchiveReader(archives, Chain.Genesis, new Height(1)) { MayDiverge = true };
        return reader.ReadAll().Select(record => record.Block?.Id).OfType<BlockId>();
    }

    private static void AssertAllBlocksIn(params string[] archives) =>
        Assert.Equal(Chain.Lost.Select(block => block.Id), Read(archives).ToList());

    private static void AssertFails(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<StoreException>(action).Message, StringComparison.Ordinal);

    private void AssertStopsWithoutPruning(string reason)
    {
        var (oldest, archived) = (_blocks.OldestHeight, _node!.Status.Height);
        AssertFails(reason, () => Advance(8));
        AssertFails(reason, () => _node.Restart(Chain.Lost[11]));
        _node.Prune(new Height(8));
        Assert.Equal((oldest, archived), (_blocks.OldestHeight, _node.Status.Height));
    }

    private ArchiveDirectory OpenDirectory(string archive, string data) =>
        new(_files.File(archive), Directory.CreateDirectory(_files.File(data)).FullName, HostRuntime.Default, _disk);

    private void Start(long fileBytes = Archiver.DefaultFileBytes, string archive = "archive", string data = "data")
    {
        _node?.Dispose();
        _node = new ArchivedStore(_blocks, OpenDirectory(archive, data), Chain.Genesis, new KnownEpochs(Chain.Genesis, []), fileBytes);
        _node.ArchiveSome();
    }

    /// <summary>Commits, archives and prunes up to a height.</summary>
    private void Advance(int height)
    {
        _node!.Commit(Chain.Lost[(int)_blocks.CommittedHeight.Number..height]);
        _node.ArchiveSome();
        _node.Prune(new Height(height));
        Assert.Equal((height, height), ((int)_blocks.OldestHeight.Number, (int)_node.Status.Height.Number));
    }

    private void RestoreAndSalvage(string archive)
    {
        _blocks = new MemoryStore(Chain.Genesis.ChainId);
        _blocks.Commit(Chain.Kept[..4]);
        Start(SmallFiles, archive, data: "restored");
        _node!.Keep(Chain.Restored.HandoverOf(Epoch.Genesis)!);
        _node.Commit(Chain.Kept[4..]);
        _node.ArchiveSome();
    }

    private string CopyTo(string name)
    {
        var copy = Directory.CreateDirectory(_files.File(name)).FullName;
        ArchiveFile.In(Archive).ForEach(file => File.Copy(file.Path, Path.Combine(copy, Path.GetFileName(file.Path)), overwrite: true));
        return copy;
    }

    /// <summary>The bytes of a failed fsync stay readable until the next fsync, and are lost unless they are written again.</summary>
    private sealed class CachingDisk : ArchiveDisk
    {
        private readonly HashSet<int> _dirty = [];
        private readonly HashSet<int> _onlyCached = [];

        public bool FailsNextFsync { get; set; }

        public long FreeBytes { get; set; } = int.MaxValue;

        public override FileStream Open(string path, FileMode mode) => new TrackedFile(path, mode, this);

        public override void Flush(FileStream file)
        {
            foreach (var offset in _onlyCached.Except(_dirty))
                RandomAccess.Write(file.SafeFileHandle, new byte[1], offset);
            _onlyCached.Clear();
            _onlyCached.UnionWith(FailsNextFsync ? _dirty : []);
            _dirty.Clear();
            FailsNextFsync = false;
            if (_onlyCached.Count > 0)
                throw new IOException("fsync failed: Input/output error");
        }

        private sealed class TrackedFile(string path, FileMode mode, CachingDisk disk)
            : FileStream(path, mode, FileAccess.ReadWrite, FileShare.Read, bufferSize: 0)
        {
            public override void Write(byte[] buffer, int offset, int count)
            {
                var (length, fitting) = (Length, (int)Math.Min(count, Length - Position + disk.FreeBytes));
                disk._dirty.UnionWith(Enumerable.Range((int)Position, fitting));
                base.Write(buffer, offset, fitting);
                disk.FreeBytes -= Length - length;
                if (fitting < count)
                    throw new IOException("No space left on device");
            }
        }
    }
}

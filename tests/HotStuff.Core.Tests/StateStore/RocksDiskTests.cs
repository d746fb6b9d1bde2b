namespace HotStuff.StateStore.Tests;

public sealed class RocksDiskTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void No_batch_reuses_a_file_name_and_neither_a_crash_nor_an_abandoned_batch_leaves_a_file()
    {
        var folder = Directory.CreateDirectory(_directory.File("live")).FullName;
        File.WriteAllText(Path.Combine(folder, "batch.new"), "left by version 0.4.0");
        File.WriteAllText(Path.Combine(folder, "batch-0.new"), "left by a crash");
        using var live = new RocksDisk(_directory.Path, cacheBytes: 1 << 20).Open("live");

        Assert.NotEqual(FileOfNextBatch(), FileOfNextBatch());
        Assert.Empty(Directory.GetFiles(folder, "*.new"));

        string FileOfNextBatch()
        {
            using var batch = live.Begin([]);
            return Assert.Single(Directory.GetFiles(folder, "*.new"));
        }
    }

    [PlatformFact(Needs.Linux)]
    [Trait("Run", "long")]
    public void Table_files_stay_open_up_to_a_limit_that_follows_the_limit_of_the_process()
    {
        const int Files = 300;
        var disk = new RocksDisk(_directory.Path, cacheBytes: 8 << 20);
        using (var live = disk.Open("live"))
        {
            for (var i = 0; i < Files; i++)
            {
                using var batch = live.Begin([]);
                batch.Put(BitConverter.GetBytes(i), "value"u8);
                batch.Commit();
            }
        }

        // RocksDB reserves ten of its files for other purposes.
        Assert.InRange(OpenAfterLookups(disk.Open), Math.Min(Files, (OpenFileLimit.Current / 4) - 12), Files);
        Assert.InRange(OpenAfterLookups(disk.OpenToRead), Math.Min(Files, (OpenFileLimit.Current / 16) - 12), Files);
        Assert.InRange(OpenAfterLookups(new RocksDisk(_directory.Path, cacheBytes: 8 << 20) { MaxFiles = 256 }.Open), 244, 256);

        int OpenAfterLookups(Func<string, IEntryDatabase> open)
        {
            using var database = open("live");
            byte[] value = [];
            for (var i = 0; i < Files; i++)
                Assert.Equal(5, database.Read(BitConverter.GetBytes(i), ref value));
            var folder = Path.GetFileName(_directory.Path);
            return Directory.GetFileSystemEntries("/proc/self/fd").Select(descriptor => new FileInfo(descriptor).LinkTarget ?? "")
                .Count(file => file.Contains(folder, StringComparison.Ordinal) && file.EndsWith(".sst", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Checkpoints_are_deleted_under_one_name_while_the_live_database_has_their_files_open()
    {
        var disk = new RocksDisk(_directory.Path, cacheBytes: 1 << 20);
        using (var live = disk.Open("live"))
        {
            using var batch = live.Begin(["progress"u8.ToArray()]);
            batch.Commit();
            for (var i = 0; i < 2; i++)
            {
                live.Link("pruned");
                disk.Delete("pruned");
            }

            live.Link("pruned");
        }

        disk.Delete("pruned");

        Assert.Equal(["live"], disk.Names);
    }

    [Fact]
    public void A_deletion_removes_its_own_leftovers_and_keeps_an_operators_copies()
    {
        var disk = new RocksDisk(_directory.Path, cacheBytes: 1 << 20);
        string[] copies = ["live.deleted-20270101", "live.deleted-old"];
        foreach (var name in (string[])["live", "live.deleted", "live.deleted-0", .. copies])
            Directory.CreateDirectory(disk.PathOf(name));

        disk.Delete("live");

        Assert.Equal(copies, disk.Names.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_state_is_written_and_linked_in_a_directory_whose_name_is_not_ASCII()
    {
        var disk = new RocksDisk(Path.Combine(_directory.Path, "Jürgen 状態"), cacheBytes: 1 << 20);
        using (var live = disk.Open("live"))
        {
            using var batch = live.Begin(["progress"u8.ToArray()]);
            batch.Commit();
            live.Link("copy");
        }

        using var copy = disk.OpenToRead("copy");
        Assert.Equal("progress"u8.ToArray(), copy.ReadProgress());
    }

    [Fact]
    public async Task The_cache_gives_up_the_blocks_of_compacted_files_before_it_is_full()
    {
        const int Keys = 256;
        var (disk, value) = (new RocksDisk(_directory.Path, cacheBytes: 256 << 20), new byte[1024]);
        using var live = disk.Open("live");
        var highest = 0L;

        await Eventually.Holds(() =>
        {
            OverwriteAndReadAll();
            highest = Math.Max(highest, disk.CachedBytes);
            return disk.CachedBytes < highest / 2;
        });

        void OverwriteAndReadAll()
        {
            using var batch = live.Begin([]);
            for (var key = 0; key < Keys; key++)
                batch.Put([(byte)key], value);
            batch.Commit();
            for (var key = 0; key < Keys; key++)
                Assert.Equal(value.Length, live.Read([(byte)key], ref value));
        }
    }

    [Fact]
    public void Entries_are_compressed_and_their_sizes_are_reported_as_before_compression()
    {
        using var live = new RocksDisk(_directory.Path, cacheBytes: 1 << 20).Open("live");
        Assert.Equal(0, live.Bytes);
        using (var batch = live.Begin([]))
        {
            for (var key = 0; key < 2_000; key++)
                batch.Put([(byte)(key / 100), (byte)(key % 100)], new byte[1_000]);
            batch.Commit();
        }

        Assert.InRange(new DirectoryInfo(_directory.File("live")).GetFiles("*.sst").Sum(file => file.Length), 1, 200_000);
        Assert.InRange(live.BytesBetween([5], [15]), 800_000, 1_300_000);
        Assert.InRange(live.Bytes, 2_000_000, 2_100_000);
    }

    [FailingFsyncFact]
    public void A_checkpoint_gets_no_seal_if_fsync_fails()
    {
        var disk = new RocksDisk(_directory.Path, cacheBytes: 1024);
        Directory.CreateDirectory(disk.PathOf("checkpoint"));

        Assert.Throws<IOException>(() => FailingFsync.Run(() => disk.Seal("checkpoint")));

        Assert.Empty(Directory.GetFiles(disk.PathOf("checkpoint")));
    }
}

namespace HotStuff.StateStore.Tests;

public sealed class RocksDiskTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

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

    [FailingFsyncFact]
    public void A_checkpoint_gets_no_seal_if_fsync_fails()
    {
        var disk = new RocksDisk(_directory.Path, cacheBytes: 1024);
        Directory.CreateDirectory(disk.PathOf("checkpoint"));

        Assert.Throws<IOException>(() => FailingFsync.Run(() => disk.Seal("checkpoint")));

        Assert.Empty(Directory.GetFiles(disk.PathOf("checkpoint")));
    }
}

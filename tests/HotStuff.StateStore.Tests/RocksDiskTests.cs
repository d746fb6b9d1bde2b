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

    [FailingFsyncFact]
    public void A_checkpoint_gets_no_seal_if_fsync_fails()
    {
        var disk = new RocksDisk(_directory.Path, cacheBytes: 1024);
        Directory.CreateDirectory(disk.PathOf("checkpoint"));

        Assert.Throws<IOException>(() => FailingFsync.Run(() => disk.Seal("checkpoint")));

        Assert.Empty(Directory.GetFiles(disk.PathOf("checkpoint")));
    }
}

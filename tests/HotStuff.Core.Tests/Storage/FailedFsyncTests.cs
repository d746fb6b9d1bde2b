namespace HotStuff.Storage.Tests;

/// <summary>A failed fsync is reported, and its file is deleted: a second fsync could succeed without writing the data.</summary>
public sealed class FailedFsyncTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hotstuff-fsync-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [FailingFsyncFact]
    public void A_new_file_whose_fsync_failed_does_not_appear()
    {
        var path = Path.Combine(_directory, "votes");

        Assert.Throws<IOException>(() => FailingFsync.Run(() => DurableFile.Create(path, [1], overwrite: false)));

        Assert.Empty(Directory.GetFiles(_directory));
    }
}

using HotStuff.StateStore;

namespace HotStuff.Storage.Tests;

public sealed class StoreErrorsTests
{
    [Theory]
    [InlineData("While lock file: data/LOCK: Resource temporarily unavailable", "in use by another process")]
    [InlineData("While lock file: data/LOCK: No locks available", "No locks available")]
    [InlineData("while open a file for lock: data/LOCK: Permission denied", "Permission denied")]
    public void Only_a_held_lock_is_blamed_on_another_process(string error, string expected) =>
        Assert.Contains(expected, StoreErrors.Unopened("data", new RocksException(error)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_store_whose_lock_file_is_not_shared_as_on_Windows_is_in_use()
    {
        using var directory = new TemporaryDirectory();
        using var held = File.OpenHandle(directory.File("LOCK"), FileMode.CreateNew, FileAccess.Write, FileShare.None);

        var problem = Assert.Throws<StoreException>(() => StoreFiles.Duplicate(directory.Path, directory.File("copy"), _ => { }));

        Assert.EndsWith("stop its node first", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_disk_is_not_blamed_on_the_setting_or_on_permissions()
    {
        StoreException[] problems =
        [
            StoreErrors.Unopened("data", new RocksException("IO error: No space left on device: While appending to file")),
            StoreErrors.Unusable("data", new IOException("No space left on device : 'data'")),
            StoreErrors.Unusable("data", new IOException("Espace insuffisant sur le disque.", unchecked((int)0x80070070))),
        ];

        Assert.All(problems, problem => Assert.StartsWith("The disk of data is full", problem.Message, StringComparison.Ordinal));
        Assert.DoesNotContain(problems, problem => problem.IsWrongDirectory);
    }

    [Theory]
    [InlineData("No space left on device", "free disk space")]
    [InlineData("Permission denied", "check the owner and mode of the files")]
    [InlineData("Too many open files", "raise the limit of open files (ulimit -n)")]
    public void A_cause_that_the_system_reports_gets_its_own_remedy_and_is_not_called_damage(string cause, string remedy)
    {
        var problem = new IOException(cause);
        var state = new RocksDisk("data", cacheBytes: 8 << 20);

        Assert.All(
            [StoreErrors.Unreadable("data", problem), StoreErrors.Unwritable("data", problem), state.Failure(problem, isRead: true)],
            error => Assert.EndsWith($"({cause}): {remedy}, then start again.", error.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_store_that_cannot_open_for_lack_of_file_handles_does_not_blame_permissions()
    {
        var problem = new RocksException("Too many open files");

        Assert.All(
            [StoreErrors.Unopened("data", problem), StoreErrors.Unusable("data", problem)],
            error => Assert.EndsWith("(ulimit -n).", error.Message, StringComparison.Ordinal));
    }
}

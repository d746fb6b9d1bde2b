namespace HotStuff.Storage.Tests;

/// <summary>The advice in the errors of a store.</summary>
public sealed class StoreErrorsTests
{
    [Theory]
    [InlineData("No space left on device", "free disk space")]
    [InlineData("Permission denied", "check the owner and mode of the files")]
    [InlineData("Too many open files", "raise the limit of open files (ulimit -n)")]
    public void A_cause_that_the_system_reports_gets_its_own_remedy_and_is_not_called_damage(string cause, string remedy)
    {
        var problem = new IOException(cause);

        Assert.All(
            [StoreErrors.Unreadable("data", problem), StoreErrors.Unwritable("data", problem)],
            error => Assert.EndsWith($"({cause}): {remedy}, then start again.", error.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void A_store_that_cannot_open_for_lack_of_file_handles_does_not_blame_permissions()
    {
        var problem = new RocksDbSharp.RocksDbSharpException("Too many open files");

        Assert.All(
            [StoreErrors.Unopened("data", problem), StoreErrors.Unusable("data", problem)],
            error => Assert.EndsWith("(ulimit -n).", error.Message, StringComparison.Ordinal));
    }
}

using RocksDbSharp;

namespace HotStuff.Storage.Tests;

public sealed class StoreErrorsTests
{
    [Fact]
    public void A_full_disk_is_not_blamed_on_the_setting_or_on_permissions()
    {
        StoreException[] problems =
        [
            StoreErrors.Unopened("data", new RocksDbSharpException("IO error: No space left on device: While appending to file")),
            StoreErrors.Unusable("data", new IOException("No space left on device : 'data'")),
        ];

        Assert.All(problems, problem => Assert.StartsWith("The disk of data is full", problem.Message, StringComparison.Ordinal));
        Assert.DoesNotContain(problems, problem => problem.IsWrongDirectory);
    }
}

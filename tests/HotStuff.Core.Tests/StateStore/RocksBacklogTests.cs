namespace HotStuff.StateStore.Tests;

public sealed class RocksBacklogTests
{
    [Theory]
    [InlineData(0, 0, 1)]
    [InlineData(1, 1, 1)]
    [InlineData(1, 0, 0)]
    public void A_full_level_0_holds_up_writes_unless_an_error_has_stopped_the_compactions(long errors, long compactions, double backlog)
    {
        var properties = new Dictionary<string, long>
        {
            ["rocksdb.background-errors"] = errors,
            ["rocksdb.num-running-compactions"] = compactions,
            ["rocksdb.num-files-at-level0"] = 36,
        };

        Assert.Equal(backlog, RocksEntries.BacklogOf(name => properties[name]));
    }
}

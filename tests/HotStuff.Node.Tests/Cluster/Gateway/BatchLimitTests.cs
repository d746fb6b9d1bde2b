using HotStuff.Cluster.Gateway;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

public sealed class BatchLimitTests
{
    [Theory]
    [InlineData(true, 1, 255)]
    [InlineData(true, 4, 255)]
    [InlineData(true, 6, 153)]
    [InlineData(true, 7, 128)]
    [InlineData(false, 4, 128)]
    public void Only_small_committees_of_new_chains_take_batches_above_128_KiB(bool isNew, int replicas, int kibibytes) =>
        Assert.Equal(kibibytes * 1024, ClientListenerOptions.BatchBytesOf(ChainOptions.Default.Limits with { BatchDigests = isNew }, replicas));
}

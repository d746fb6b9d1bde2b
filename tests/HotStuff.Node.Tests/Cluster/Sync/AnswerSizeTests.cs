namespace HotStuff.Cluster.Tests;

public sealed class AnswerSizeTests
{
    [Theory]
    [InlineData(0, 4, 512 * 1024)]
    [InlineData(1024 * 1024, 31, 512 * 1024)]
    [InlineData(12_000, 4, 125_000)]
    [InlineData(1_024, 4, 32 * 1024)]
    public void An_answer_to_a_replica_that_is_behind_crosses_a_full_link_in_half_the_timeout(long spreadAbove, int replicas, int bytes)
    {
        var settings = new SyncSettings(512 * 1024, TimeSpan.FromMilliseconds(500), MaxBlocks: 1_000);

        Assert.Equal(bytes, settings.FitTo(spreadAbove, replicas).MaxResponseBytes);
    }
}

using HotStuff.Samples.Tests.Support;

namespace HotStuff.Samples.Tests;

/// <summary>The bank with four replicas, as a user runs it.</summary>
public sealed class BankTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task The_balances_add_up_after_a_replica_was_killed_and_lost_its_disk()
    {
        using var folder = new SampleFolder("Bank");
        using var bank = folder.Start($"{FreePorts.BasePort()}");

        var end = await bank.EndAsync();

        Assert.True(end.ExitCode == 0, $"exit code {end.ExitCode}\n{end.Output}\n{end.Error}");
        Assert.Contains("1000 transfers while replica 3 stops and loses its disk: ", end.Output, StringComparison.Ordinal);
        Assert.Contains("The balances add up to 100000 cents (expected: 100000).", end.Output, StringComparison.Ordinal);
        Assert.Contains("All 4 replicas have the same balances.", end.Output, StringComparison.Ordinal);
        Assert.Equal("", end.Error);
    }
}

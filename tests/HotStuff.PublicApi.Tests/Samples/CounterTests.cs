using HotStuff.Samples.Tests.Support;

namespace HotStuff.Samples.Tests;

/// <summary>The counter, as a user runs it.</summary>
public sealed class CounterTests(RefusedCounter counter) : IClassFixture<RefusedCounter>
{
    [Fact]
    [Trait("Run", "long")]
    public async Task The_counter_continues_where_it_was_after_a_restart()
    {
        var before = await CountAsync();
        var after = await CountAsync();

        Assert.Equal(1, before[0]);
        // The interruption may come between a command and its result.
        Assert.InRange(after[0], before[^1] + 1, before[^1] + 2);
    }

    [Fact]
    public void A_wrong_setting_is_named_once_and_ends_the_program_without_a_crash()
    {
        Assert.Equal(2, counter.Result.ExitCode);
        Assert.Empty(counter.Result.Error);
        var lines = counter.Result.Output.Split('\n').SkipWhile(line => !line.StartsWith("crit: ", StringComparison.Ordinal)).Skip(1);
        Assert.Equal("cannot start: HotStuff:Durability is 'none'; allowed: fsync, os, memory", string.Concat(lines).Trim());
    }

    [Theory]
    [InlineData("StateMachine/Counter.csproj")]
    [InlineData("Service/Auctions/Auctions.csproj")]
    [InlineData("Service/Auctions.Tests/Auctions.Tests.csproj")]
    public void Projects_made_from_the_templates_have_invariant_globalization(string project) => Assert.Contains(
        "<InvariantGlobalization>true</InvariantGlobalization>",
        Checkout.Read($"templates/HotStuff.Templates/{project}"),
        StringComparison.Ordinal);

    /// <summary>Runs the counter until it has counted, and returns the numbers that it wrote.</summary>
    private async Task<int[]> CountAsync()
    {
        using var process = counter.StartAgain();
        await process.LineWithAsync("counter: ");

        var end = await process.InterruptAsync();

        Assert.True(end.ExitCode == 0, $"exit code {end.ExitCode}\n{end.Output}\n{end.Error}");
        var counts = end.Output.Split('\n').Where(line => line.StartsWith("counter: ", StringComparison.Ordinal));
        return [.. counts.Select(line => int.Parse(line[9..]))];
    }
}

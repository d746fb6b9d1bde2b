using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Experiments;

/// <summary>The tables of the performance page measure what users get.</summary>
public sealed class HeadlineTests
{
    [Fact]
    public void Every_row_has_the_limits_and_settings_of_a_default_deployment()
    {
        var bench = new BenchCommand();
        var rows = ExperimentFile.Parse(Checkout.Read("benchmarks/experiments/headline.json"), "headline.json").Combinations()
            .Select(combination => bench.Read(bench.Parse(combination.Arguments)))
            .ToArray();

        Assert.Contains(rows, row => row.Cluster.Typed);
        Assert.All(rows, row =>
        {
            Assert.Equal(ChainOptions.Default.Limits, row.Cluster.Limits);
            Assert.Equal("fsync", row.Cluster.Durability);
            Assert.True(row.Cluster.Tls);
            Assert.True(row.Cluster.Operators);
            Assert.True(row.Load.Typed || row.Load.Payload > 0);
        });
    }

    [Fact]
    public void The_typed_service_is_the_counter_sample()
    {
        var copy = Checkout.Read("src/HotStuff.Laboratory/Measuring/Load/Counter.cs")
            .Replace("internal sealed", "public sealed", StringComparison.Ordinal)
            .Split('\n')
            .Where(line => !line.StartsWith("///", StringComparison.Ordinal))
            .SkipWhile(line => !line.StartsWith("public", StringComparison.Ordinal));

        Assert.Contains(string.Join('\n', copy), Checkout.Read("samples/Counter/Program.cs"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_readme_quotes_rows_of_the_performance_page()
    {
        var measured = Checkout.Read("docs/operate/performance.md").Split("<!-- comparison -->")[1].Split("<!-- end of")[0];
        var quoted = Checkout.Read("README.md").Split("\n## Performance")[1].Split('\n')
            .Where(line => line.StartsWith('|') && line.Any(char.IsDigit))
            .ToArray();

        Assert.True(quoted.Length > 2);
        Assert.All(quoted, row => Assert.Contains($"\n{row}", measured, StringComparison.Ordinal));
    }
}

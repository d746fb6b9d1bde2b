using HotStuff.Consensus;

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
            Assert.Equal(new ProtocolLimits { PagedCheckpoints = true }, row.Cluster.Limits);
            Assert.Equal("fsync", row.Cluster.Durability);
            Assert.True(row.Cluster.Tls);
            Assert.True(row.Cluster.Operators);
            Assert.True(row.Load.Typed || row.Load.Payload > 0);
        });
    }

    [Fact]
    public void The_typed_service_is_the_counter_sample()
    {
        var copy = Checkout.Read("src/simulation/HotStuff.Laboratory/Measuring/Load/Counter.cs")
            .Replace("internal sealed", "public sealed", StringComparison.Ordinal)
            .Split('\n')
            .Where(line => !line.StartsWith("///", StringComparison.Ordinal))
            .SkipWhile(line => !line.StartsWith("public", StringComparison.Ordinal));

        Assert.Contains(string.Join('\n', copy), Checkout.Read("samples/Counter/Program.cs"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_readme_and_the_performance_page_have_the_same_table() =>
        Assert.Equal(SectionOf("docs/operate/performance.md"), SectionOf("README.md"));

    private static string SectionOf(string page) => Checkout.Read(page).Split("<!-- comparison -->")[1].Split("<!-- end of")[0];
}

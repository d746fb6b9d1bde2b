namespace HotStuff.Host.Tests.Measuring;

/// <summary>The tables of the performance page measure what users get.</summary>
public sealed class HeadlineTests
{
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

using System.Text.RegularExpressions;

namespace HotStuff.Samples.Tests;

/// <summary>The code in the README is that of a sample, which is built and run.</summary>
public sealed partial class ReadmeTests
{
    private static readonly string Program = Checkout.Read("samples/Counter/Program.cs");

    private static readonly string[] Blocks =
        [.. Code().Matches(Checkout.Read("README.md")).Select(block => block.Groups["code"].Value)];

    [Fact]
    public void The_state_machine_of_the_readme_is_that_of_the_counter()
    {
        var stateMachine = Assert.Single(Blocks, block => block.Contains(": TypedStateMachine", StringComparison.Ordinal));

        Assert.Contains($"\n{stateMachine}", Program, StringComparison.Ordinal);
    }

    [Fact]
    public void The_host_of_the_readme_is_that_of_the_counter_without_what_only_the_sample_needs()
    {
        var host = Assert.Single(Blocks, block => !block.Contains("class ", StringComparison.Ordinal)).TrimEnd().Split('\n');

        Assert.Equal(host, Program.Split('\n').Where(host.Contains));
    }

    [Fact]
    public void The_scenario_of_the_readme_is_the_one_that_these_tests_run() =>
        Assert.Contains(Checkout.Read("tests/HotStuff.PublicApi.Tests/Samples/ViewChangeScenario.cs"), Blocks);

    [Theory]
    [InlineData(0, "Auctions/ViewChangeTests.cs")]
    [InlineData(2, "LiarTests.cs")]
    public void The_scenarios_of_the_manual_are_the_ones_that_these_tests_run(int block, string file) => Assert.EndsWith(
        Code().Matches(Checkout.Read("docs/start/testkit.md"))[block].Groups["code"].Value,
        Checkout.Read($"tests/HotStuff.PublicApi.Tests/Samples/{file}"),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(0, "ShopHostTests.cs", 8)]
    [InlineData(1, "Orders.cs", 0)]
    [InlineData(2, "Projection.cs", 4)]
    public void The_code_for_Akka_applications_is_the_code_that_these_tests_run(int block, string file, int indent) => Assert.Contains(
        Code().Matches(Checkout.Read("docs/build/akka.md"))[block].Groups["code"].Value.TrimEnd().ReplaceLineEndings("\n".PadRight(1 + indent)),
        Checkout.Read($"tests/HotStuff.PublicApi.Tests/Samples/AkkaApplication/{file}"),
        StringComparison.Ordinal);

    [GeneratedRegex("```csharp\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Code();
}

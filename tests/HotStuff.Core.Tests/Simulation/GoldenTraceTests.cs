using System.Globalization;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// A seed's trace does not depend on the process (string hash codes differ in each), the machine or its locale. A change to the protocol or
/// the simulator changes the files in <c>Traces</c>: see docs/internals/testing.md, "Golden traces".
/// </summary>
[Trait("Run", "long")]
public class GoldenTraceTests
{
    private const int Seeds = 20;
    private const int DiagramLines = 250;

    [VariantTheory]
    [InlineData("chained", 4)]
    [InlineData("chained", 7)]
    [InlineData("hotstuff2", 4)]
    [InlineData("hotstuff2", 7)]
    [InlineData("basic", 4)]
    [InlineData("basic", 7)]
    [InlineData("fast", 4)]
    [InlineData("fast", 7)]
    public void A_range_of_seeds_has_the_same_traces_in_every_process_and_on_every_machine(string protocol, int replicas)
    {
        var file = $"tests/HotStuff.Core.Tests/Simulation/Traces/{protocol}-{replicas}.txt";
        var actual = Traces(protocol, replicas, Seeds);
        if (Environment.GetEnvironmentVariable("UPDATE_TRACES") == "1")
            File.WriteAllText(Path.Combine(Checkout.Root, file), string.Join('\n', actual));

        var expected = Checkout.Read(file).Split('\n');

        var same = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
        Assert.True(expected.SequenceEqual(actual), $"""
            {file} differs from line {same + 1} on:
            - {expected.ElementAtOrDefault(same)}
            + {actual.ElementAtOrDefault(same)}
            If the change is intended, run this test with UPDATE_TRACES=1, and read the diff.
            """);
    }

    [Fact]
    public void A_trace_does_not_depend_on_the_language_of_the_machine()
    {
        var expected = Traces("chained", 4, seeds: 1);
        var before = CultureInfo.CurrentCulture;
        var elsewhere = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        elsewhere.NumberFormat.NumberDecimalSeparator = ",";
        elsewhere.NumberFormat.NegativeSign = "minus ";
        try
        {
            CultureInfo.CurrentCulture = elsewhere;
            Assert.Equal(expected, Traces("chained", 4, seeds: 1));
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }
    }

    /// <summary>
    /// A whole trace has thousands of lines. So only the first seed has its faults and a part of its diagram. Each seed has its plan,
    /// its counters, and its last commit, whose id depends on all earlier blocks.
    /// </summary>
    private static List<string> Traces(string protocol, int replicas, int seeds)
    {
        var lines = new List<string>();
        for (var seed = 1; seed <= seeds; seed++)
        {
            var plan = Planner.Draw((ulong)seed, WorldSpec.NewChain with { Protocol = protocol, Replicas = replicas });
            var result = World.Run(plan, out var trace);
            lines.Add($"{plan}");
            if (seed == 1)
            {
                var fromFirstCommand = trace.SkipWhile(one => one.Kind != TraceKind.Client);
                lines.AddRange(plan.Faults.Select(fault => $"  {fault}"));
                lines.AddRange(SequenceText.Lines(fromFirstCommand, replicas).Take(DiagramLines));
            }

            lines.Add($"  counters: {List(result.Counters.Figures())}");
            lines.Add($"  events: {List(trace.CountBy(one => one.Kind).OrderBy(kind => kind.Key).Select(kind => ($"{kind.Key}", (long)kind.Value)))}");
            lines.AddRange(SequenceText.Lines([trace.Last(one => one.Kind == TraceKind.Commit), trace[^1]], replicas).Skip(1));
            lines.Add($"  violation: {result.Violation?.ToString() ?? "none"}");
            lines.Add("");
        }

        return lines;
    }

    private static string List(IEnumerable<(string Name, long Value)> figures) =>
        string.Join(", ", figures.Where(one => one.Value != 0).Select(one => string.Create(CultureInfo.InvariantCulture, $"{one.Value} {one.Name}")));
}

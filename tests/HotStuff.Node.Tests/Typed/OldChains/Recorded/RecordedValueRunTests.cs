using System.Globalization;

namespace HotStuff.Typed.Tests.Recorded;

/// <summary>
/// Release 0.7 has produced recorded-values.txt. A line has the formats, the seed and two digests. Never record it again: a difference
/// means that this build would fork an existing chain.
/// </summary>
[Trait("Run", "long")]
public sealed class RecordedValueRunTests
{
    private static readonly string[][] Runs =
    [
        .. Checkout.Read("tests/HotStuff.Node.Tests/Typed/OldChains/Recorded/recorded-values.txt")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', 3)),
    ];

    public static TheoryData<string> Formats => [.. Runs.Select(run => run[0]).Distinct()];

    [Theory]
    [MemberData(nameof(Formats))]
    public void Random_requests_about_private_values_have_the_recorded_results_and_states(string formats)
    {
        var runs = Runs.Where(run => run[0] == formats).ToList();

        Assert.All(
            runs.Take(TestDepth.Of(runs.Count)),
            run => Assert.Equal(run[2], new RecordedValueRun(int.Parse(run[1], CultureInfo.InvariantCulture)).Through(formats)));
    }
}

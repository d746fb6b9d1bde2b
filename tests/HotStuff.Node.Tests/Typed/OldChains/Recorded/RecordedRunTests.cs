using System.Globalization;

namespace HotStuff.Typed.Tests.Recorded;

/// <summary>
/// Release 0.5 has produced recorded-runs.txt, and 0.7 its runs with format 5. A line has the formats, the seed and two digests. Never
/// record it again: a difference means that this build would fork an existing chain.
/// </summary>
[Trait("Run", "long")]
public sealed class RecordedRunTests
{
    private static readonly string[][] Runs =
    [
        .. Checkout.Read("tests/HotStuff.Node.Tests/Typed/OldChains/Recorded/recorded-runs.txt")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', 3)),
    ];

    public static TheoryData<string> Formats => [.. Runs.Select(run => run[0]).Distinct()];

    [Theory]
    [MemberData(nameof(Formats))]
    public void Random_requests_have_the_recorded_results_and_states_in_each_format_and_across_each_move(string formats) => Assert.All(
        Runs.Where(run => run[0] == formats).Take(TestDepth.Of(5)),
        run => Assert.Equal(run[2], new RecordedRun(int.Parse(run[1], CultureInfo.InvariantCulture)).Through(formats)));
}

using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// An evenly spaced sample of the simulator's exhaustive sets of twins scenarios, with as many rounds as the variant's commit rule needs.
/// </summary>
internal static class Twins
{
    // For fast that makes 320 scenarios, and 5371, the 132nd, is the latest that finds a mutant: "a block that some statuses name is
    // enough, not the one that most name". Of chained and hotstuff2 it makes 924, and the 102nd finds theirs. The output of the tests names
    // the scenarios.
    private const int OneOf = 41;

    public static IReadOnlyDictionary<string, Action> Hunts { get; } = new Dictionary<string, Action>(StringComparer.Ordinal)
    {
        ["twins chained"] = () => Hunt("chained", calm: 2),
        ["twins hotstuff2"] = () => Hunt("hotstuff2", calm: 1),
        ["twins basic"] = () => Hunt("basic", calm: 0),
        ["twins fast"] = () => Hunt("fast", calm: 0),
    };

    private static void Hunt(string protocol, int calm)
    {
        foreach (var (number, scenario) in TwinsGenerator.AfterCalm(calm).Index().Where(each => each.Index % OneOf == 0))
        {
            if (TwinsRun.Run(scenario, protocol).Violation is { } violation)
                throw new InvariantBrokenException($"{violation} (scenario {number}, {scenario})");
        }
    }
}

using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Looks for broken invariants. Compiled together with each mutant; only strings go in and out.</summary>
public static class Hunter
{
    [ThreadStatic]
    private static int s_firstSeed;

    /// <summary>
    /// Runs one of <see cref="Hunts"/>. Returns the broken invariant, a colon and a description; null if all invariants hold.
    /// </summary>
    public static string? Run(int mutant, string hunt, int firstSeed) => Judge(mutant, hunt, firstSeed, Judges.Invariants);

    /// <summary>The same with the model of docs/internals/proofs.md as the only judge: checks whether it rejects a step.</summary>
    public static string? Replay(int mutant, string hunt, int firstSeed) =>
        Judge(mutant, hunt, firstSeed, Judges.Model) is { } found && found.StartsWith("ModelStep:", StringComparison.Ordinal) ? found : null;

    /// <summary>Begins ascending runs at <see cref="Mutant.FirstSeed"/>. The earlier ones come last.</summary>
    internal static IEnumerable<T> FromFirstSeed<T>(this IEnumerable<T> runs, Func<T, int> seedOf) =>
        runs.SkipWhile(run => seedOf(run) < s_firstSeed).Concat(runs.TakeWhile(run => seedOf(run) < s_firstSeed));

    private static string? Judge(int mutant, string hunt, int firstSeed, Judges judges)
    {
        ActiveMutant.Number = mutant;
        s_firstSeed = firstSeed;
        Invariants.DefaultJudges = judges;
        try
        {
            if (hunt == StoryMutations.Hunt)
                StorySearch.Run(Cast.Four, StorySearch.Short);
            else if (hunt == StoryMutations.OtherSizes)
                Array.ForEach(Cast.Others, cast => StorySearch.Run(cast, StorySearch.Shorter));
            else
                (NodeHunts.Searches.GetValueOrDefault(hunt) ?? Hunts[hunt])();
            return null;
        }
        catch (InvariantBrokenException broken)
        {
            return broken.Message;
        }
        catch (Exception unexpected)
        {
            return $"NeverThrows: {unexpected}";
        }
    }

    /// <summary>All hunts by name.</summary>
    public static IReadOnlyDictionary<string, Action> Hunts { get; } =
        Worlds.Hunts.Concat(Twins.Hunts).Concat(Turmoil.Hunts).Concat(Scenarios.Hunts).Concat(Floods.Hunts).Concat(LaneFaults.Hunts)
            .ToDictionary(StringComparer.Ordinal);
}

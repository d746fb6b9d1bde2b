using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Looks for broken invariants. Compiled together with each mutant; only strings go in and out.</summary>
public static class Hunter
{
    /// <summary>
    /// Runs one of <see cref="Hunts"/>. Returns the broken invariant, a colon and a description; null if all invariants hold.
    /// </summary>
    public static string? Run(int mutant, string hunt) => Judge(mutant, hunt, Judges.Invariants);

    /// <summary>The same with the model of docs/internals/proofs.md as the only judge: checks whether it rejects a step.</summary>
    public static string? Replay(int mutant, string hunt) =>
        Judge(mutant, hunt, Judges.Model) is { } found && found.StartsWith("ModelStep:", StringComparison.Ordinal) ? found : null;

    private static string? Judge(int mutant, string hunt, Judges judges)
    {
        ActiveMutant.Number = mutant;
        Invariants.DefaultJudges = judges;
        try
        {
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

namespace HotStuff.Mutations.Tests;

/// <summary>All mutants of these tests. Those of one project, or of whole nodes, are compiled together when the first is tested.</summary>
internal static class AllMutants
{
    // Each table of mutants must be here.
    private static readonly IReadOnlyList<Mutant>[] Tables =
    [
        CertificateMutations.Mutants, CommandMutations.Mutants, CommitMutations.Mutants, ElectionMutations.Mutants, EpochMutations.Mutants,
        LeaderMutations.Mutants, LivenessMutations.Mutants, LockMutations.Mutants, MempoolMutations.Mutants, OneRoundMutations.Mutants,
        LaneMutations.Mutants, RecoveryMutations.Mutants, SyncMutations.Mutants, VerificationMutations.Mutants, VoteMutations.Mutants,
        GuardMutations.Mutants, NodeMutations.Mutants,
        StoryMutations.Mutants,
    ];

    private static readonly (string Name, IReadOnlyList<Change> Changes)[] Named =
    [
        .. Tables.SelectMany(table => table.Select(mutant => (mutant.Name, mutant.AllChanges))),
        .. RedundantRuleTests.Rules.Select(rule => (rule.Name, (IReadOnlyList<Change>)[rule.Change])),
    ];

    private static readonly Dictionary<string, Compiled> ByName = Named
        .GroupBy(mutant => NodeMutations.Mutants.Any(one => one.Name == mutant.Name) ? "nodes"
            : StoryMutations.Mutants.Any(one => one.Name == mutant.Name) ? "stories"
            : mutant.Changes[0].Project)
        .SelectMany(Together)
        .ToDictionary(StringComparer.Ordinal);

    /// <summary>The mutants' source patterns that do not match the sources.</summary>
    public static IEnumerable<string> Misfits => MutantCompiler.Fit([.. Named.Select(mutant => mutant.Changes)]).Misfits.Values;

    /// <summary>See <see cref="Hunter.Run"/>.</summary>
    public static string? Run(string mutant, string hunt, int firstSeed) =>
        ByName[mutant].Ground.Value.Run(ByName[mutant].Number, hunt, firstSeed);

    /// <summary>See <see cref="Hunter.Replay"/>.</summary>
    public static string? Replay(string mutant, string hunt, int firstSeed) =>
        ByName[mutant].Ground.Value.Replay(ByName[mutant].Number, hunt, firstSeed);

    /// <summary>Runs a hunt on the assembly with the protocol's mutants, with no mutant active.</summary>
    public static string? RunWithout(string hunt) => ByName[LockMutations.Mutants[0].Name].Ground.Value.Run(0, hunt, firstSeed: 0);

    private static IEnumerable<KeyValuePair<string, Compiled>> Together(
        IGrouping<string, (string Name, IReadOnlyList<Change> Changes)> project)
    {
        var ground = new Lazy<HuntingGround>(() => MutantCompiler.Compile([.. project.Select(mutant => mutant.Changes)]));
        return project.Select((mutant, i) => KeyValuePair.Create(mutant.Name, new Compiled(ground, i + 1)));
    }

    private sealed record Compiled(Lazy<HuntingGround> Ground, int Number);
}

using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// A table of mutants, each of which the simulator must find. The tables are classes of their own, so that they run at the same time.
/// </summary>
public abstract class MutationTests(ITestOutputHelper output, IReadOnlyList<Mutant> mutants)
{
    private static readonly string[] Proven =
    [
        "AtMostOneQcPerView", "VotesMonotone", "LockMonotone", "CommitsLinear", "NoCommitWithoutChain", "RecordBeforeVote",
        "EnterOnlyWithCertificate", "ProposalsMonotone", "NothingAboveClosingBlock",
    ];

    protected ITestOutputHelper Output => output;

    /// <summary>Asserts that the mutant compiles, and that one of its hunts finds one of the expected invariants broken.</summary>
    protected void Find(string name)
    {
        var mutant = mutants.Single(mutant => mutant.Name == name);
        foreach (var hunt in mutant.Hunts)
        {
            if (AllMutants.Run(name, hunt, mutant.FirstSeed) is not { } found)
                continue;
            output.WriteLine($"{hunt}: {found}");
            Assert.Contains(mutant.Finds, invariant => found.StartsWith(invariant + ":", StringComparison.Ordinal));
            return;
        }

        Assert.Fail($"survived: {string.Join(", ", mutant.Hunts)} found nothing");
    }

    /// <summary>Asserts that the model of docs/internals/proofs.md rejects a step of the mutant in one of its hunts.</summary>
    protected void Refuse(string name)
    {
        var mutant = mutants.Single(mutant => mutant.Name == name);
        var refusal = mutant.Hunts.Select(hunt => AllMutants.Replay(name, hunt, mutant.FirstSeed)).FirstOrDefault(found => found is not null);
        output.WriteLine(refusal);
        Assert.NotNull(refusal);
    }

    /// <summary>
    /// The mutants that break a proven invariant. Forgeries are excluded, because the proofs assume unforgeable signatures.
    /// </summary>
    protected static TheoryData<string> UnsafeOf(IReadOnlyList<Mutant> mutants) =>
        [.. mutants.Where(mutant => mutant.Finds.Intersect(Proven).Any() && !mutant.Finds.Contains("Authentic")).Select(mutant => mutant.Name)];

    protected static TheoryData<string> NamesOf(IReadOnlyList<Mutant> mutants) => [.. mutants.Select(mutant => mutant.Name)];
}

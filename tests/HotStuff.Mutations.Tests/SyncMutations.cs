using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>Catch-up. Its rules keep faulty peers from setting the pace; hashes and certificates make it safe without them.</summary>
[Trait("Run", "long")]
public sealed class SyncMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    private const string CatchUp = "src/HotStuff.Storage/Sync/CatchUp.cs";

    internal static readonly Mutant[] Mutants =
    [
        new(
            "the first checkpoint that a peer offers is downloaded completely",
            [
                new Change(
                    CatchUp,
                    "if (offers > _peers.MaxFaulty) return new Survey(_offers, descent.Floor);",
                    "if (offers > 0) return BeginSnapshot(new Survey(_offers, descent.Floor));"),
                new Change(CatchUp, "if (!_downloader.IsScarce)", "if (true)"),
            ],
            ["worlds of lying peers"],
            ["CatchUp", "EventualCommit"]) { FirstSeed = 545 },
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);
}

using System.Globalization;
using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The faults that restores have had. The search of stories must find each of them, and nothing in the product.</summary>
[Trait("Run", "long")]
public sealed class StoryMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    internal const string Hunt = "stories";

    private const string Replica = "src/HotStuff.Crypto/History/ReplicaChoice.cs";
    private const string Restore = "src/HotStuff.Crypto/History/RestoreChoice.cs";
    private const string Offline = "src/HotStuff.Hosting/Offline/Restore/";

    internal static readonly Mutant[] Mutants =
    [
        new("only a date ties a decision to a restore", "src/HotStuff.Consensus/Epochs/Salvage.cs", "Names(floor) &&", "", [Hunt], ["OneHistory"]),
        new("a restore ignores the remembered epochs", Restore, "memory?.Handovers ?? []", "Array.Empty<Handover>()", [Hunt], ["OwnKnowledge"]),
        new("a restore ignores the member's own copies", Offline + "OwnKnowledge.cs", "in Copies", "in Copies.Take(0)", [Hunt], ["Told"]),
        new(
            "one peer's proof takes a replica into the history of a salvage",
            Replica,
            "if (RestoredAt is",
            "if (salvage is not null) return true; if (RestoredAt is",
            [Hunt],
            ["OwnKnowledge"]),
        new("revocations beyond a gap are not carried", Offline + "DroppedRevocations.cs", "!IsApart(head)", "true", [Hunt], ["StaysRevoked"]),
        new("remembered keys are not carried", Offline + "RestorePlan.cs", "options.Own.Extend(Epochs)", "Epochs", [Hunt], ["StaysRevoked"]),
        new(
            "the later date wins between two restores",
            Replica,
            "epoch.Salvage is not null",
            "epoch.Salvage is { } own && !(own.View < EpochChange.SalvageOf(second.Change)?.View)",
            [Hunt],
            ["OneHistory"]),
        new("the copy of a rehearsal outweighs the real ones", Restore, "IsGivenUp(head, combined)", "false", [Hunt], ["OneHistory"]),
        new("a copy of an earlier epoch is never compared", Restore, "IsGivenUp(head, kept)", "false", [Hunt], ["Told"]),
        new(
            "a member approves any block after its own",
            "src/HotStuff.Client/Epochs/SalvageChoice.cs",
            "restored.Block != decision.From.Block",
            "restored.View > decision.From.View",
            [Hunt],
            ["Told"]),
        new("an approver is not told of a revived key", Restore, "own.All.SelectMany(KeysOf)", "KeysOf(own.Latest)", [Hunt], ["StaysRevoked"]),
        new("peers repeat only their restores", Replica, "SkipWhile(epoch => epoch.Salvage is not", "Where(epoch => epoch.Salvage is", [Hunt], ["Noticed"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);

    [Fact]
    public void No_short_story_loses_a_command_in_silence_splits_the_chain_or_revives_a_key()
    {
        var bounds = Environment.GetEnvironmentVariable("TEST_STORIES")?.Split(',').Select(n => int.Parse(n, CultureInfo.InvariantCulture)).ToArray()
            is { } given ? new Bounds(given[0], given[1], given[2], given[3], given[4], given[5]) : StorySearch.Short;

        var (states, deep) = StorySearch.Run(bounds);

        Output.WriteLine($"{bounds}: {states} states, {deep} of them after two restores with an epoch change between them");
        Assert.NotEqual(0, deep);
    }
}

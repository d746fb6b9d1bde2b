using System.Globalization;
using Xunit.Abstractions;

namespace HotStuff.Mutations.Tests;

/// <summary>The faults that restores have had. The search of stories must find each of them, and nothing in the product.</summary>
[Trait("Run", "long")]
public sealed class StoryMutations(ITestOutputHelper output) : MutationTests(output, Mutants)
{
    internal const string Hunt = "stories";
    internal const string OtherSizes = "stories of other sizes";

    private const string Replica = "src/HotStuff.Crypto/History/ReplicaChoice.cs";
    private const string Restore = "src/HotStuff.Crypto/History/RestoreChoice.cs";
    private const string Client = "src/HotStuff.Crypto/History/ClientChoice.cs";
    private const string Salvage = "src/HotStuff.Crypto/History/VerifiedSalvage.cs";
    private const string Offline = "src/HotStuff.Hosting/Offline/Restore/";

    internal static readonly Mutant[] Mutants =
    [
        new("a directory takes the salvage of another restore", Salvage, "!Decision.Restores.All.Contains(own.Nonce)", "false", [Hunt], ["OneHistory"]),
        new(
            "a member approves any block after its own",
            Salvage,
            "!own.EndsAt(Kept, Decision.From.Block, _end.Height, _end.Time)",
            "own.Height > _end.Height",
            [Hunt],
            ["Told"]),
        new(
            "two drafts for the same restores have one history",
            "src/HotStuff.Crypto/Configuration/Epochs/EpochRules.cs",
            ".. EpochFile.Canonical(continued)",
            ".. next.Salvage.Encode()",
            [Hunt],
            ["Noticed"]),
        new("a founder with an empty disk founds again", "src/HotStuff.Consensus/Safety/RecoveryRound.cs", "=> !IsBlank &&", "=>", [Hunt], ["OneHistory"]),
        new("a restore ignores the remembered epochs", Restore, "memory?.Handovers ?? []", "Array.Empty<Handover>()", [Hunt], ["OwnKnowledge"]),
        new("a restore ignores the member's own copies", Offline + "OwnKnowledge.cs", "in Copies", "in Copies.Take(0)", [Hunt], ["Told"]),
        new("revocations beyond a gap are not carried", Offline + "DroppedRevocations.cs", "!IsApart(head)", "true", [Hunt], ["StaysRevoked"]),
        new("remembered keys are not carried", Offline + "RestorePlan.cs", "options.Own.Extend(Epochs)", "Epochs", [Hunt], ["StaysRevoked"]),
        new("an approver is not told of a revived key", Restore, "own.All.SelectMany(KeysOf)", "KeysOf(own.Latest)", [Hunt], ["StaysRevoked"]),
        new("the copy of a rehearsal outweighs the real ones", Restore, "IsGivenUp(head, combined)", "false", [Hunt], ["OneHistory"]),
        new(
            "a salvage without blocks gives way to the copy that it gave up",
            Offline + "RestorePlan.cs",
            "(Copies, Epochs) = (copies,",
            """
            if (copies is [var first, var second] && first.Handovers.Count() == second.Handovers.Count() + 1
                && EpochChange.SalvageOf(first.Handovers.Last().Change) is not null && first.Certificates[0].Certificate.View == View.Genesis)
                copies = [second];
            (Copies, Epochs) = (copies,
            """,
            [Hunt],
            ["OneHistory"]),
        new("a copy of an earlier epoch is never compared", Restore, "IsGivenUp(head, kept)", "false", [Hunt], ["Told"]),
        new("one peer's proof takes an empty disk into the next epoch", Replica, ": committee.OneHonest", ": 1", [Hunt], ["OwnKnowledge"]),
        new("f+1 witnesses take a running node into a salvage", Replica, "isSalvage && HasTakenPart", "false", [Hunt], ["Cancelled"]),
        new("f+1 witnesses take an observer into a salvage", Replica, "HasVoted || Committed >", "HasVoted || false && Committed >", [Hunt], ["Cancelled"]),
        new("an empty disk needs a quorum of witnesses", Replica, "isSalvage && HasTakenPart", "isSalvage", [Hunt], ["Noticed"]),
        new("f+1 witnesses stop a node", Replica, "Known.Latest.Committee.Quorum", "Known.Latest.Committee.OneHonest", [Hunt], ["Cancelled", "OneHistory"]),
        new("f+1 witnesses take a client from f+1 others", Client, "&& against < Committee.OneHonest", "", [Hunt], ["Cancelled"]),
        new("a client stays in a cancelled salvage", Client, "(HasContinued(claim) ?", "(false && HasContinued(claim) ?", [Hunt], ["ClientFollows"]),
        new(
            "f+1 answers convince a client where f is 0",
            "src/HotStuff.Consensus/Values/Committee.cs",
            "Math.Max(OneHonest, Math.Min(2, Size))",
            "OneHonest",
            [OtherSizes],
            ["OneLiar"]),
        new("one peer takes a node into a salvage where f is 0", Replica, "committee.MinWitnesses", "committee.OneHonest", [OtherSizes], ["OwnKnowledge"]),
        new("one claim delays a client where f is 0", Client, "Committee.OneHonest : Committee.MinWitnesses", "Committee.OneHonest : Committee.OneHonest", [OtherSizes], ["ClientFollows"]),
    ];

    public static TheoryData<string> Names => NamesOf(Mutants);

    public static TheoryData<string> Sizes => [.. Cast.Others.Select(cast => cast.Name)];

    private static Bounds? ChosenBounds =>
        Environment.GetEnvironmentVariable("TEST_STORIES")?.Split(',').Select(n => int.Parse(n, CultureInfo.InvariantCulture)).ToArray()
            is { } given ? new Bounds(given[0], given[1], given[2], given[3], given[4], given[5]) : null;

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_mutant_is_found(string mutant) => Find(mutant);

    [Fact]
    public void No_short_story_loses_a_command_in_silence_splits_the_chain_or_revives_a_key()
    {
        var bounds = ChosenBounds ?? StorySearch.Short;

        var (states, deep) = StorySearch.Run(Cast.Four, bounds);

        Output.WriteLine($"{bounds}: {states} states, {deep} of them after two restores with a change of validators between them");
        Assert.NotEqual(0, deep);
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public void No_short_story_with_two_three_or_five_validators_does_so_or_lets_one_liar_answer_a_client(string sizes)
    {
        var bounds = ChosenBounds ?? StorySearch.Shorter;

        var (states, _) = StorySearch.Run(Cast.Others.Single(cast => cast.Name == sizes), bounds);

        Output.WriteLine($"{bounds}: {states} states");
        Assert.InRange(states, 100, int.MaxValue);
    }
}

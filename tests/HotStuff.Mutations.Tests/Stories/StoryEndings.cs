using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Mutations.Tests.StorySearch;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// Checks where everybody ends if a story stops here. The observer and the client influence nobody, so they are not part of the state:
/// each is tried from every moment at which it can have been left behind.
/// </summary>
internal sealed class StoryEndings
{
    private readonly HashSet<(EpochChain Head, EpochChain Known, EpochChain Hostile)> _checked = [];

    public static ReplicaChoice ChoiceOf(Member member, int index) =>
        new(new(index), member.Disk.Epochs) { RestoredAt = member.RestoredAt, RestoredTo = member.Disk.Last.Id, HasVoted = member.HasVoted };

    public void CheckAll(Story story)
    {
        var head = story.Head.Epochs;
        var strays = story.Members.Where(one => one.RestoredAt is null && one.Disk.Epochs != head).ToList();
        Check(
            !strays.Exists(one => strays.Count(other => other.Disk.Epochs == one.Disk.Epochs) > 1),
            "OneHistory",
            () => "two honest replicas form a second quorum with the hostile one");
        var past = story.Past.Select(one => one.Epochs).Distinct().ToList();
        foreach (var (known, hostile) in past.SelectMany(_ => past, (known, hostile) => (known, hostile)))
        {
            if (!_checked.Add((head, known, hostile)))
                continue;
            CheckNode(head, new(new(2), known), honest: 2, SecondEnd.Disputed);
            CheckNode(head, new(new(4), known), honest: 3, SecondEnd.Prevails);
            CheckClient(head, known, hostile, isConnected: false);
            CheckClient(head, known, hostile, isConnected: true);
        }
    }

    /// <summary>While the hostile member is silent, a node that was left behind follows the honest ones, or tells its operator.</summary>
    private static void CheckNode(EpochChain head, ReplicaChoice node, int honest, SecondEnd atLeast)
    {
        List<ReplicaId> witnesses = [.. Enumerable.Range(0, honest).Select(i => new ReplicaId(i))];
        var notices = node.Known.ForkWith(head) is { } fork
            ? ReplicaChoice.RemindersOf(head).Any(end => end.End.Epoch == fork && node.Judge(end, witnesses) >= atLeast)
            : node.Known == head || node.Follows(head.HandoverOf(node.Known.Latest.Epoch)!, witnesses);
        Check(notices, "Noticed", () => $"{node.Self} stays in epoch {node.Known.Latest.Epoch.Number} in silence");
    }

    /// <summary>A client arrives in the honest validators' history, whatever it remembers, and whichever the hostile one proves.</summary>
    private static void CheckClient(EpochChain head, EpochChain known, EpochChain hostile, bool isConnected)
    {
        EpochChain[] shown = [head, head, head, hostile];
        var choice = new ClientChoice(head.Latest.Committee, [.. shown.Select(ClaimOf)], isConnected);
        var kept = choice.LastUndenied(known, known) is { } last ? known.UpTo(last) : known;
        var chosen = choice.Extend(kept, shown.Select(chain => new ProvenChain(chain, IsOfValidator: true)), hasHeardAll: true);
        Check(
            chosen.Hesitation == Hesitation.None && chosen.Chain.End?.Statement == head.End?.Statement && choice.IsWitnessed(hostile) == (hostile == head),
            "ClientFollows",
            () => $"a client of epoch {known.Latest.Epoch.Number} ends in epoch {chosen.Chain.Latest.Epoch.Number}: {chosen.Hesitation}");
    }

    private static HistoryClaim ClaimOf(EpochChain chain, int index) => new(
        chain.Latest.Validators[index],
        IsUp: true,
        chain.Latest.Epoch,
        [.. chain.Since(Epoch.Genesis).Select(one => (one.End.Epoch, HistoryClaim.MarkOf(chain, one.End.Epoch)!.Value))]);
}

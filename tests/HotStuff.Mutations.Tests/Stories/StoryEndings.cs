using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Mutations.Tests.Story;
using static HotStuff.Mutations.Tests.StorySearch;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// Checks where everybody ends if a story stops here. The observer and the client influence nobody, so they are not part of the state:
/// each is tried from every moment at which it can have been left behind.
/// </summary>
internal sealed class StoryEndings(StoryChain chain)
{
    private static readonly ReplicaId Observer = new(9);

    private readonly Cast _cast = chain.Cast;
    private readonly HashSet<(Moment Head, Moment Known)> _nodes = [];
    private readonly HashSet<(EpochChain Head, EpochChain Known, EpochChain Hostile)> _clients = [];
    private readonly HashSet<(EpochChain Head, Moment Unused)> _unused = [];

    // With an empty disk and its original genesis file, the founder has nobody to ask.
    private readonly bool _foundsAgain = new RecoveryRound(chain.First.Epochs.Latest.Committee, nonce: 0, isBlank: true).IsComplete;

    public static ReplicaChoice ChoiceOf(ReplicaId self, Moment disk) => new(self, disk.Epochs) { Committed = disk.Last.Height };

    /// <summary>Whether a node follows the end before this moment, or stops because of it.</summary>
    public static bool Yields(ReplicaChoice node, Moment opening, IReadOnlyCollection<ReplicaId> witnesses)
    {
        var ended = opening.Path[^2].Epochs;
        var end = opening.Epochs.HandoverOf(ended.Latest.Epoch)!;
        return ended == node.Known ? node.Follows(end, witnesses) : node.StopsFor(end, witnesses);
    }

    public void CheckAll(Story story)
    {
        var head = story.Head;
        foreach (var stray in story.Members.Where(one => one.Nonce is null && one.Disk.Epochs != head.Epochs).Select(one => one.Disk.Epochs))
        {
            var voters = story.Who(one => one.RunsIn(stray) && (one.Disk != chain.First || _foundsAgain));
            Check(!_cast.IsQuorum(voters, stray), "OneHistory", () => $"a second quorum runs in epoch {stray.Latest.Epoch.Number}");
        }

        foreach (var unused in story.Unused.Where(one => head.Includes(one.Path[^2])))
        {
            var isSafe = head.Last.IsOpening && head.Epochs == unused.Path[^2].Epochs;
            Check(isSafe || !Yields(ChoiceOf(Observer, head), unused, story.WitnessesOf(unused, _cast)), "Cancelled", () => $"{unused} takes or stops an observer");
            if (_unused.Add((head.Epochs, unused)))
                CheckClientStays(head.Epochs, unused.Epochs);
        }

        var signed = story.Past.Concat(story.Unused).ToList();
        foreach (var known in signed.Where(known => _nodes.Add((head, known))))
            CheckNode(head, known);
        var chains = signed.Select(one => one.Epochs).Distinct().ToList();
        foreach (var (known, hostile) in chains.SelectMany(_ => chains, (known, hostile) => (known, hostile)).Where(two => _clients.Add((head.Epochs, two.known, two.hostile))))
        {
            foreach (var isConnected in new[] { false, true })
            {
                CheckClientArrives(head.Epochs, known, hostile, isConnected);
                CheckClientBelieves(head.Epochs, known, hostile, isConnected);
            }

            if (known == hostile)
                CheckClientIgnoresFalseFork(head.Epochs, known);
        }
    }

    /// <summary>While the hostile member is silent, a node that was left behind follows or stops, unless its witnesses have left.</summary>
    private void CheckNode(Moment head, Moment known)
    {
        if (head.Path.FirstOrDefault(one => one.Last.IsOpening && !known.Includes(one)) is not { } opening)
            return;
        // A link names only the id of its history. If the ids differ, a node that can do neither is at least not ready.
        var isForeign = known.Epochs.Latest.Limits.HistoryId != head.Epochs.Latest.Limits.HistoryId;
        Check(isForeign || known.Epochs.ForkWith(head.Epochs) is null, "Noticed", () => $"{known} has the id of the history of {head}");

        var (ended, latest) = (opening.Path[^2].Epochs, known.Epochs.Latest.Committee);
        List<ReplicaId> witnesses =
            [.. Honest.SelectMany(i => _cast.ReplicasOf(i, head.Epochs)).Where(one => Staying(head.Epochs, ended, one) && latest.Contains(one))];
        if (witnesses.Count >= latest.Quorum)
            Check(Yields(ChoiceOf(Observer, known), opening, witnesses), "Noticed", () => $"an observer stays at {known} in silence");
        if (witnesses.Count > latest.MinWitnesses && ended == known.Epochs)
            Check(Yields(new(witnesses[0], ended), opening, witnesses[1..]), "Noticed", () => $"an empty disk does not get to {opening}");
    }

    /// <summary>One honest member has started a salvage that the others have cancelled, or none has and all are down.</summary>
    private void CheckClientStays(EpochChain head, EpochChain unused)
    {
        (EpochChain? Others, EpochChain? Founder, bool IsConnected)[] cases = [(head, unused, false), (head, unused, true), (null, null, true)];
        foreach (var (others, founder, isConnected) in cases.Where(one => unused.Latest.Committee.Size > (one.Founder is null ? 1 : 2)))
        {
            var chosen = Choose(head, one => IsHostile(one) ? unused : one.Index == 0 ? founder : others, isConnected);
            Check(chosen.Chain.End?.Statement == head.End?.Statement, "Cancelled", () => "a client follows a salvage that has not begun");
        }
    }

    /// <summary>A client arrives in the true history, whatever it has followed, if a quorum of its validators are honest and in it.</summary>
    private void CheckClientArrives(EpochChain head, EpochChain known, EpochChain hostile, bool isConnected)
    {
        var committee = known.Latest.Committee;
        if (committee.Validators.Count(one => !IsHostile(one) && Staying(head, known, one)) < committee.Quorum)
            return;
        var chosen = Choose(known, one => IsHostile(one) ? hostile : head, isConnected);
        Check(
            chosen.Hesitation == Hesitation.None && chosen.Chain.End?.Statement == head.End?.Statement,
            "ClientFollows",
            () => $"a client of epoch {known.Latest.Epoch.Number} ends in epoch {chosen.Chain.Latest.Epoch.Number}: {chosen.Hesitation}");
    }

    /// <summary>Whichever honest members are unreachable, a client finds enough witnesses only in the true history's latest epoch.</summary>
    private void CheckClientBelieves(EpochChain head, EpochChain known, EpochChain hostile, bool isConnected)
    {
        foreach (var reachable in Enumerable.Range(0, 1 << Honest.Length))
        {
            var chosen = Choose(known, Shown, isConnected).Chain;
            Check(
                chosen.End?.Statement == head.End?.Statement || !ChoiceIn(chosen, Shown, isConnected).IsWitnessed(chosen),
                "OneLiar",
                () => $"the hostile member alone answers a client in epoch {chosen.Latest.Epoch.Number}");

            EpochChain? Shown(ReplicaId one) => IsHostile(one) ? hostile : ((reachable >> _cast.OwnerOf(one)) & 1) == 1 ? head : null;
        }
    }

    /// <summary>The hostile member claims another end of the client's epoch, which it cannot prove. The chain has had no salvage.</summary>
    private void CheckClientIgnoresFalseFork(EpochChain head, EpochChain known)
    {
        var ended = known.Latest.Epoch;
        if (head.Latest.Epoch <= ended || head.All.Concat(known.All).Any(epoch => epoch.Salvage is not null))
            return;
        var claims = known.Latest.Validators.Select(one =>
            IsHostile(one.Replica) ? new HistoryClaim(one, IsUp: true, ended.Next, [(ended, Digest.Of([]))]) : ClaimOf(one, head));
        var chosen = new ClientChoice(known.Latest.Committee, [.. claims], IsConnected: false).Extend(known, [new(head, IsOfValidator: true)], hasHeardAll: true);
        Check(chosen.Chain.Latest.Epoch == head.Latest.Epoch, "ClientFollows", () => $"the hostile member's word keeps a client in epoch {ended.Number}");
    }

    private bool IsHostile(ReplicaId replica) => _cast.OwnerOf(replica) == Cast.Hostile;

    private static bool Staying(EpochChain head, EpochChain earlier, ReplicaId replica) =>
        head.Latest.Committee.Contains(replica) && earlier.Latest.Committee.Contains(replica);

    /// <summary>What a client does if each of its validators proves a chain, or is down.</summary>
    private static ChosenEpochs Choose(EpochChain known, Func<ReplicaId, EpochChain?> shown, bool isConnected)
    {
        var (validators, choice) = (known.Latest.Validators, ChoiceIn(known, shown, isConnected));
        var kept = choice.LastUndenied(known) is { } last ? known.UpTo(last) : known;
        var proofs = validators.Select(one => shown(one.Replica)).OfType<EpochChain>().Select(one => new ProvenChain(one, IsOfValidator: true));
        return choice.Extend(kept, proofs, hasHeardAll: true);
    }

    private static ClientChoice ChoiceIn(EpochChain known, Func<ReplicaId, EpochChain?> shown, bool isConnected) =>
        new(known.Latest.Committee, [.. known.Latest.Validators.Select(one => ClaimOf(one, shown(one.Replica)))], isConnected);

    private static HistoryClaim ClaimOf(Validator validator, EpochChain? shown) => new(
        validator,
        IsUp: shown is not null,
        shown?.Latest.Epoch ?? Epoch.Genesis,
        [.. (shown?.Since(Epoch.Genesis) ?? []).Select(one => (one.End.Epoch, HistoryClaim.MarkOf(shown!, one.End.Epoch)!.Value))])
    {
        HasBlocks = true,
    };
}

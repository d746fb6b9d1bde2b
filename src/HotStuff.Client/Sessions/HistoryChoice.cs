using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Why a client follows no further epoch.</summary>
internal enum Hesitation
{
    /// <summary>There is none, or f+1 validators show that it was lost or only rehearsed.</summary>
    None,

    /// <summary>More replicas must respond.</summary>
    Comparing,

    /// <summary>An epoch has two ends, and nothing can decide between them.</summary>
    Conflict,
}

/// <summary>
/// Decides once which epochs a client follows, from the chain that each replica has proven (docs/internals/recovery-and-epochs.md, "Two
/// ends of one epoch").
/// </summary>
/// <param name="validators">The replicas whose word counts.</param>
/// <param name="proofs">The chains of those replicas that differ from the client's.</param>
/// <param name="isConnected">Whether the client is past the comparison of its first connections.</param>
/// <param name="hasHeardAll">Whether the wait for further proofs is over.</param>
internal sealed class HistoryChoice(
    EpochLinks validators, IReadOnlyList<(ReplicaLink Link, EpochChain Chain)> proofs, bool isConnected, bool hasHeardAll)
{
    public Hesitation Hesitation { get; private set; }

    /// <summary>Describes the two ends of an epoch that make the client hesitate, if any.</summary>
    public string? Dispute { get; private set; }

    private Committee Committee => validators.Committee;

    /// <summary>Adds the later epochs that are beyond doubt.</summary>
    public EpochChain Extend(EpochChain known)
    {
        var agreeing = proofs.Where(proof => proof.Chain.ForkWith(known) is null)
            .Where(proof => validators.All.Count(link => link.ForkWith(proof.Chain) is not null) < Committee.Quorum).ToList();
        for (var (chosen, epoch) = (known, known.Latest.Epoch); ; epoch = epoch.Next)
        {
            var ends = agreeing.Where(proof => proof.Chain.Latest.Epoch > epoch).GroupBy(proof => proof.Chain.History.EndOf(epoch))
                .Select(same => new End(epoch, [.. same], same.Count(proof => validators.PositionOf(proof.Link) >= 0)))
                .OrderByDescending(end => end.Witnesses).ToList();
            if (ends.Count == 0 || !(ends is [var only] ? Accepts(only) : Prevails(ends[0], ends[1], ends.Exists(end => end.IsSalvage))))
                return chosen.UpTo(epoch);
            (chosen, agreeing) = (ends[0].Longest, ends[0].Proofs);
        }
    }

    private bool Accepts(End end)
    {
        // Keys that the later epochs have retired must not delay the client.
        var (proven, latest) = (end.Longest, end.Longest.Latest.Validators);
        var against = validators.All.Count(link => Contradicts(link) && latest.Any(link.IsTo));
        if (end.IsSalvage ? end.Witnesses >= Committee.OneHonest : against == 0 || end.Witnesses >= Committee.Quorum)
            return true;
        if (!hasHeardAll)
            return Hesitate(Hesitation.Comparing, null);
        // A connected client waits for the witnesses of a salvage, unless they have left or moved.
        return against < Committee.OneHonest
            && !(end.IsSalvage && isConnected && validators.All.Count(link => latest.Contains(link.Target)) >= Committee.Quorum);

        bool Contradicts(ReplicaLink link) => link.ForkWith(proven) <= end.Epoch
            || (link.ClaimedEpoch <= end.Epoch && (link.RestoredIn == end.Epoch || (end.IsSalvage && link.IsUp)));
    }

    private bool Prevails(End best, End other, bool isRestore)
    {
        if (isConnected)
            return !isRestore || (best.Witnesses >= Committee.OneHonest && other.Witnesses < Committee.OneHonest);
        var mayBeDecided = isRestore && other.Witnesses < Committee.OneHonest;
        return (isRestore && best.Witnesses >= Committee.Quorum) || Hesitate(
            mayBeDecided ? Hesitation.Comparing : Hesitation.Conflict, best.Longest.ConflictWith(other.Longest.HandoverOf(other.Epoch)!));
    }

    private bool Hesitate(Hesitation why, string? dispute)
    {
        (Hesitation, Dispute) = (why, dispute);
        return false;
    }

    private sealed record End(Epoch Epoch, List<(ReplicaLink Link, EpochChain Chain)> Proofs, int Witnesses)
    {
        public EpochChain Longest => Proofs.MaxBy(proof => proof.Chain.Latest.Epoch).Chain;

        public bool IsSalvage => Longest.Find(Epoch.Next)!.Salvage is not null;
    }
}

using HotStuff.Consensus;

namespace HotStuff.Crypto;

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

/// <summary>The epochs that a replica has proven to a client, and whether that replica's word counts.</summary>
internal sealed record ProvenChain(EpochChain Chain, bool IsOfValidator);

/// <summary>The epochs to follow, why no later one is among them, and the two ends of an epoch that are in dispute, if any.</summary>
internal sealed record ChosenEpochs(EpochChain Chain, Hesitation Hesitation = Hesitation.None, string? Dispute = null);

/// <summary>A client's choices between histories (docs/internals/recovery-and-epochs.md, "Two ends of one epoch").</summary>
/// <param name="Committee">The validators whose word counts.</param>
/// <param name="Claims">What they say.</param>
/// <param name="IsConnected">Whether the client is past the comparison of its first connections.</param>
internal sealed record ClientChoice(Committee Committee, IReadOnlyList<HistoryClaim> Claims, bool IsConnected)
{
    /// <summary>Adds the later epochs that are beyond doubt.</summary>
    /// <param name="known">The client's epochs.</param>
    /// <param name="proofs">The chains that differ from those.</param>
    /// <param name="hasHeardAll">Whether the wait for further proofs is over.</param>
    public ChosenEpochs Extend(EpochChain known, IEnumerable<ProvenChain> proofs, bool hasHeardAll)
    {
        var agreeing = proofs.Where(proof => proof.Chain.ForkWith(known) is null)
            .Where(proof => Claims.Count(claim => claim.ForkWith(proof.Chain) is not null) < Committee.Quorum).ToList();
        for (var (chosen, epoch) = (known, known.Latest.Epoch); ; epoch = epoch.Next)
        {
            var ends = agreeing.Where(proof => proof.Chain.Latest.Epoch > epoch).GroupBy(proof => proof.Chain.History.EndOf(epoch))
                .Select(same => new End(epoch, [.. same], same.Count(proof => proof.IsOfValidator)))
                .OrderByDescending(end => end.Witnesses).ToList();
            var refusal = ends switch
            {
                [] => Hesitation.None,
                [var only] => WhyNotAccept(only, hasHeardAll),
                [var best, var other, ..] => WhyNotPrefer(best, other, ends.Exists(end => end.IsSalvage)),
            };
            if (refusal is { } why)
            {
                var isDisputed = ends.Count > 1 && why != Hesitation.None;
                return new(chosen.UpTo(epoch), why, isDisputed ? ends[0].Longest.ConflictWith(ends[1].Longest.HandoverOf(epoch)!) : null);
            }

            (chosen, agreeing) = (ends[0].Longest, ends[0].Proofs);
        }
    }

    /// <summary>Whether f+1 validators are in the latest of these epochs. Only then is it remembered, or followed as a salvage.</summary>
    public bool IsWitnessed(EpochChain verified) =>
        Claims.Count(claim => claim.IsIn(verified.Latest.Epoch, verified)) >= Committee.MinWitnesses;

    /// <summary>The last epoch to keep if a quorum denies the later ones; otherwise null.</summary>
    public Epoch? LastUndenied(EpochChain verified)
    {
        var shared = Claims.Select(claim => claim.ForkWith(verified) ?? (HasContinued(claim) ? claim.Epoch : null))
            .OfType<Epoch>().OrderDescending().ToList();
        // Faulty replicas can move this value in neither direction.
        return shared.Count < Committee.Quorum ? null : shared[Committee.MaxFaulty];

        // A replica in an earlier epoch may be slow, or have lost its disk. But none keeps its blocks in an epoch that a salvage has ended.
        bool HasContinued(HistoryClaim claim) => claim is { IsUp: true, HasBlocks: true }
            && verified.Find(claim.Epoch.Next)?.Salvage is not null && verified.Find(claim.Epoch)!.Validators.Any(claim.IsOf);
    }

    private Hesitation? WhyNotAccept(End end, bool hasHeardAll)
    {
        // Keys that the later epochs have retired must not delay the client.
        var (proven, latest) = (end.Longest, end.Longest.Latest.Validators);
        var against = Claims.Count(claim => Contradicts(claim) && latest.Any(claim.IsOf));
        var isUndisputed = end.IsSalvage ? end.Witnesses >= Committee.MinWitnesses && against < Committee.OneHonest : against == 0;
        if (isUndisputed || end.Witnesses >= Committee.Quorum)
            return null;
        if (!hasHeardAll)
            return Hesitation.Comparing;
        // A connected client waits for the witnesses of a salvage, unless they have left or moved.
        var awaitsWitnesses = end.IsSalvage && IsConnected && Claims.Count(claim => latest.Contains(claim.Validator)) >= Committee.Quorum;
        return against >= (end.IsSalvage ? Committee.OneHonest : Committee.MinWitnesses) || awaitsWitnesses ? Hesitation.None : null;

        bool Contradicts(HistoryClaim claim) =>
            claim.ForkWith(proven) <= end.Epoch || (claim.Epoch <= end.Epoch && end.IsSalvage && claim.IsUp);
    }

    private Hesitation? WhyNotPrefer(End best, End other, bool isRestore)
    {
        var isOtherWeak = other.Witnesses < Committee.OneHonest;
        if (IsConnected)
            return !isRestore || (best.Witnesses >= Committee.MinWitnesses && isOtherWeak) ? null : Hesitation.None;
        return isRestore && best.Witnesses >= Committee.Quorum ? null
            : isRestore && isOtherWeak ? Hesitation.Comparing
            : Hesitation.Conflict;
    }

    private sealed record End(Epoch Epoch, List<ProvenChain> Proofs, int Witnesses)
    {
        public EpochChain Longest => Proofs.MaxBy(proof => proof.Chain.Latest.Epoch)!.Chain;

        public bool IsSalvage => Longest.Find(Epoch.Next)!.Salvage is not null;
    }
}

using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>The unverified handovers in a copy, or in a member's memory.</summary>
internal sealed record OfferedEpochs(string Source, IEnumerable<Handover> Handovers);

/// <summary>The epochs that several sources prove together.</summary>
/// <param name="Chain">The epochs, up to a contradiction.</param>
/// <param name="Problems">What is wrong with a source, by its position.</param>
/// <param name="Contradiction">Why the member must choose; null if the sources agree.</param>
internal sealed record CombinedEpochs(EpochChain Chain, IReadOnlyList<(int Source, string Problem)> Problems, string? Contradiction = null);

/// <summary>How restores and audits choose a history (docs/internals/recovery-and-epochs.md, "Two ends of one epoch").</summary>
internal static class RestoreChoice
{
    /// <summary>
    /// Follows the epochs of all copies from the trusted ones on. Retired keys can make a false history as long as they like, and one
    /// member can hand in many copies of it, so only the genesis file decides between two.
    /// </summary>
    /// <param name="trusted">The epochs of the genesis file.</param>
    /// <param name="copies">The epochs of each copy.</param>
    /// <param name="memory">The member's remembered epochs. They may be of a lost history too, so they can object but not decide.</param>
    public static CombinedEpochs Combine(EpochChain trusted, IReadOnlyList<OfferedEpochs> copies, OfferedEpochs? memory)
    {
        var (chain, suppliers, problems) = (trusted, new Dictionary<Epoch, string>(), new List<(int, string)>());
        var offers = copies.SelectMany((copy, index) => copy.Handovers.Select(handover => (Index: index, Handover: handover)));
        foreach (var (index, handover) in offers.OrderBy(offer => offer.Handover.End.Epoch))
        {
            var (ended, source) = (handover.End.Epoch, copies[index].Source);
            if (chain.History.EndOf(ended) == handover.End.Statement)
                continue;
            if (chain.Follow(handover) is { } longer)
                (chain, suppliers[ended]) = (longer, source);
            else if (chain.ConflictWith(handover) is not { } conflict)
                problems.Add((index, chain.History.Knows(ended) ? $"its end of epoch {ended.Number} is forged" : Unknown(ended)));
            else if (suppliers.TryGetValue(ended, out var other))
                return new(chain, problems, Contradiction(other, source, conflict) + Recollection(handover, source, other));
            else
                problems.Add((index, $"it contradicts the genesis file: {conflict}"));
        }

        foreach (var remembered in memory?.Handovers ?? [])
        {
            if (chain.ConflictWith(remembered) is { } conflict && suppliers.TryGetValue(remembered.End.Epoch, out var source))
            {
                var remedy = $". Only if the members confirm that the history of {source} is to continue, delete {memory!.Source}";
                return new(chain, problems, Contradiction(source, "your remembered epochs", conflict) + remedy);
            }
        }

        return new(chain, problems);

        string Recollection(Handover second, string itsSource, string firstSource) =>
            memory?.Handovers.FirstOrDefault(own => own.End.Epoch == second.End.Epoch)?.End.Statement is not { } end ? ""
            : end == second.End.Statement ? $". Your remembered epochs agree with {itsSource}"
            : end == chain.History.EndOf(end.Epoch) ? $". Your remembered epochs agree with {firstSource}"
            : "";
    }

    /// <summary>
    /// Why a copy that continued beyond the block of a salvage stops the restore; null if it does not. The salvage may have been a
    /// rehearsal that the chain never followed, so only the member's own knowledge can set that copy aside.
    /// </summary>
    /// <param name="combined">The epochs of all copies.</param>
    /// <param name="known">The epochs of the genesis file, and the remembered ones.</param>
    /// <param name="copy">The copy's name.</param>
    /// <param name="head">Its highest certificate.</param>
    /// <param name="holderOf">Names a copy that has an end.</param>
    public static string? WhyDisputed(
        EpochChain combined, EpochChain known, string copy, QuorumCertificate head, Func<EndStatement, string> holderOf) =>
        IsGivenUp(head, combined) && combined.History.EndOf(head.Statement.Epoch) is { } end && known.History.EndOf(end.Epoch) != end
            ? Contradiction(
                holderOf(end), copy, $"the first has a salvage of epoch {end.Epoch.Number}, and the second continued without it")
            : null;

    public static string Unknown(Epoch epoch) =>
        $"it claims epoch {epoch.Number}, which nothing proves. If that epoch began, add a copy or a genesis file that has it";

    /// <summary>What a member has that a restore gives up; null if nothing.</summary>
    /// <param name="kept">The restored epochs.</param>
    /// <param name="from">The certificate of the last restored block.</param>
    /// <param name="own">The epochs of the member's copy or memory.</param>
    /// <param name="head">The highest certificate in its copy.</param>
    public static string? LossOf(EpochChain kept, QuorumCertificate from, EpochChain own, QuorumCertificate? head) =>
        own.ForkWith(kept) is { } fork ? $"another history after epoch {fork.Number}"
        : own.Latest.Epoch > kept.Latest.Epoch ? $"later epochs, up to epoch {own.Latest.Epoch.Number}"
        // Views are comparable only within one epoch of one history.
        : head?.Statement.Epoch == kept.Latest.Epoch && head.View > from.View ? "later blocks"
        : head is not null && IsGivenUp(head, kept) ? $"blocks that a salvage of epoch {head.Statement.Epoch.Number} has left out"
        : null;

    /// <summary>Warns of the remembered epochs that are lost if the chain continues from this certificate.</summary>
    public static IEnumerable<string> Forgotten(EpochChain kept, QuorumCertificate from, EpochChain remembered) =>
        LossOf(kept, from, remembered, head: null) is { } lost
            ? [$"warning: you remember {lost}, whose commands will be lost: ask the other members for a copy that has them"]
            : [];

    /// <summary>Warns of each key in a draft that a member's own epochs have retired. The drafter may not have known of it.</summary>
    public static IEnumerable<string> Revived(EpochConfiguration draft, EpochChain own)
    {
        var retired = own.All.SelectMany(KeysOf).Except(KeysOf(own.Latest));
        return KeysOf(draft).Intersect(retired)
            .Select(one => $"warning: this salvage makes {one.Name} valid again: draft it yourself, with your own copies");

        static IEnumerable<(string Name, string Key)> KeysOf(EpochConfiguration epoch) =>
        [
            .. epoch.Terms.Nodes.Select(node => ($"the old keys of {node.Replica}", node.IdentityKey)),
            .. (epoch.Limits.Authorities?.Keys ?? []).Select(key => ($"the authority key {key}", key)),
        ];
    }

    /// <summary>Whether a trusted salvage explains a second end in an archive. It may also have undone an earlier restore.</summary>
    public static bool IsOverruled(EpochChain trusted, Handover archived) => trusted.All.Any(epoch => epoch.Salvage is not null
        && (EpochChange.SalvageOf(archived.Change) is null ? epoch.Epoch == archived.End.Epoch.Next : epoch.Epoch > archived.End.Epoch));

    private static bool IsGivenUp(QuorumCertificate head, EpochChain epochs) =>
        epochs.Find(head.Statement.Epoch.Next)?.Salvage?.GivesUp(head.View) == true;

    private static string Contradiction(string first, string second, string conflict) =>
        $"{first} and {second} contradict each other, because {conflict}. "
        + "Use a genesis file that lists the true epochs, or leave out the false copy";
}

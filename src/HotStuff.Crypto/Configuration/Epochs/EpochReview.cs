using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>What an operator reads before approving an epoch: every difference from the epoch before it, and warnings.</summary>
internal static class EpochReview
{
    private const string Authority = "clients.authorities";

    /// <summary>Identifies a draft. The line ends with the digest, where <c>hotstuff pbm</c> reads it.</summary>
    public static string Headline(string file, NextEpoch next) =>
        $"{file}: epoch {next.Configuration.Epoch.Number} with {NodesOf(next.Configuration.Terms)}, digest {next.Digest}";

    /// <summary>Such as <c>r0, r1, r2, r3 and the observer r4</c>.</summary>
    public static string NodesOf(EpochTerms terms, OwnerNames? names = null) =>
        EpochWarnings.Names(terms.Validators, names ?? OwnerNames.None)
        + (terms.Observers.IsEmpty ? "" : $" and the {EpochWarnings.Observers(terms.Observers, names ?? OwnerNames.None)}");

    /// <summary>Lists the differences. Warnings come last, so that a long list cannot scroll them off the screen.</summary>
    public static IReadOnlyList<string> Changes(EpochTerms current, EpochTerms next, params IReadOnlyList<UnverifiedMember> founders)
    {
        var names = NamesIn(next, founders);
        var unproven = OwnerRules.Unproven(current, next, founders).Select(one => one.Text);
        var differences = Differences(PlainTerms.Of(current.Lasting()), PlainTerms.Of(next), next, names);
        return
        [
            $"changes from epoch {current.Epoch.Number}:{(differences.Count == 0 ? " none" : "")}",
            .. differences.Select(difference => $"  {difference}"),
            .. EpochWarnings.Of(current, next, names).Concat(unproven).Select(warning => $"warning: {warning}"),
        ];
    }

    /// <summary>Lists all terms, for a reader who does not know the current epoch.</summary>
    public static IReadOnlyList<string> AllTerms(EpochTerms next) =>
    [
        "all terms:",
        .. PlainTerms.Lines(next).Select(line => $"  {line}"),
        .. EpochWarnings.OfAllTerms(next, NamesIn(next, [])).Select(warning => $"warning: {warning}"),
    ];

    /// <summary>Why a draft is not the one whose digest the operator named; null if it is, or if none was named.</summary>
    public static string? WhyNotReviewed(NextEpoch next, string? digest) =>
        digest is null || digest.Equals(next.Digest.ToString(), StringComparison.OrdinalIgnoreCase)
            ? null
            : $"its digest is {next.Digest}, not {PlainTerms.Shown(digest)}, so nothing was signed; review the file again";

    /// <summary>Names the replicas with a valid approval. A drafter can write any others into the file.</summary>
    /// <remarks>Only a current key speaks for an owner: the drafter chooses the next epoch's keys and names.</remarks>
    public static string ApprovedBy(
        NextEpoch next, EpochConfiguration? current, IEnumerable<UnverifiedMember> founders, params IEnumerable<ReplicaId> signedHere)
    {
        var proven = current?.Terms.Nodes.Select(node => node.Replica).Where(node => next.HasApproved(node, current)).ToList() ?? [];
        var approvers = next.ApprovedBy(next.Configuration).Union(proven).Union(signedHere);
        var names = current is null ? OwnerNames.None : NamesIn(current.Terms, founders);
        return $"approved by {string.Join(", ", approvers.Order().Select(Label).DefaultIfEmpty("nobody"))}";

        string Label(ReplicaId node) => proven.Contains(node) ? names.Label(node)
            : current?.FindNode(node) is null ? $"{node}"
            : $"the new key of {node}";
    }

    public static OwnerNames NamesIn(EpochTerms terms, IEnumerable<UnverifiedMember> founders) =>
        new(terms.Limits.Owners, UnverifiedMember.AsFounders(founders));

    private static List<string> Differences(IReadOnlyList<Term> before, IReadOnlyList<Term> after, EpochTerms next, OwnerNames names)
    {
        var old = before.ToDictionary(IdentityOf, StringComparer.Ordinal);
        var kept = after.Select(IdentityOf).ToHashSet(StringComparer.Ordinal);
        var members = next.Nodes.Select(node => node.Replica).ToHashSet();
        List<string> lines = [];
        foreach (var term in after.Where(term => term.Key != "epoch"))
        {
            if (!old.TryGetValue(IdentityOf(term), out var was))
                lines.Add($"added    {NameOf(term)}: {term.Value}");
            else if (was.Value != term.Value)
                lines.Add($"changed  {NameOf(term)}: {was.Value} -> {term.Value}");
        }

        // Host and identity key say which replica leaves; its other terms would only be noise.
        lines.AddRange(before
            .Where(term => !kept.Contains(IdentityOf(term)))
            .Where(term => term.Replica is not { } replica || members.Contains(replica)
                || term.Key is "validators.host" or "validators.identityKey")
            .Select(term => $"removed  {NameOf(term)}: {term.Value}"));
        return lines;

        string NameOf(Term term) => term.Replica is { } replica ? names.Label(replica) + term.Name[$"{replica}".Length..]
            : term.Key == Authority && names.Of(term.Value) is { } owner ? $"{term.Name} of {owner}"
            : term.Name;
    }

    private static string IdentityOf(Term term) => term.Key == Authority ? $"{term.Name} {term.Value}" : term.Name;
}

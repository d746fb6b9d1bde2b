using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// Keeps a draft from giving an owner's identity to somebody else. Each new key of an owner needs that owner's signature, unless the epoch
/// says that its approvers vouch for the owner, which each of them must confirm.
/// </summary>
internal static class OwnerRules
{
    /// <summary>Explains why the next list cannot follow the current one, whoever approves it; null if it can.</summary>
    public static string? WhyNot(EpochTerms current, EpochTerms next)
    {
        var (before, after) = (current.Limits.Owners, next.Limits.Owners);
        if (before.All.FirstOrDefault(owner => after.Named(owner.Name) is null) is { } dropped)
            return $"{dropped.Name} is missing from the list of owners, which also keeps those that have left";
        if (current.Limits.Authorities?.Keys.FirstOrDefault(key => after.IdOf(key) != before.IdOf(key)) is { } moved)
            return $"{moved} is an authority already, and cannot pass to another owner";
        if (next.Vouched.FirstOrDefault(name => after.Named(name) is null) is { } unknown)
            return $"it vouches for {PlainTerms.Shown(unknown)}, which is not in the list of owners";
        var transitions = OwnerTransition.AllOf(current, next).ToList();
        if (transitions.Select(WhyNot).FirstOrDefault(problem => problem is not null) is { } wrong)
            return wrong;
        // This also bounds the signatures to verify by the number of nodes.
        return next.MemberFiles.Length != transitions.Count(owner => owner is { IsNew: true, Before: not null })
            ? "it has a member file that belongs to no new owner"
            : WhyForged(next.MemberFiles);
    }

    /// <summary>Names an owner that gets new keys, and has not approved; null if there is none.</summary>
    public static string? MissingConsent(EpochTerms current, EpochTerms next, Func<ReplicaId, bool> hasApproved) =>
        (from owner in OwnerTransition.AllOf(current, next)
         where !owner.IsVouchedFor && owner.NewHolders.Any() && !owner.Approvers.Any(hasApproved)
         select $"{owner.After.Name} must approve its new keys with the earlier key of {string.Join(" or ", owner.Approvers)}; "
             + $"if that key is lost, draft again with --vouch-for {owner.After.Name}").FirstOrDefault();

    /// <summary>Explains why an operator must not sign; null if it may. These are the checks that replicas cannot make.</summary>
    /// <param name="current">Null if the operator does not know the current epoch.</param>
    /// <param name="next">The draft.</param>
    /// <param name="founders">From the operator's own genesis file.</param>
    /// <param name="vouchedFor">The owners for which the operator vouches.</param>
    public static string? WhyNotApprove(
        EpochTerms? current, EpochTerms next, IEnumerable<UnverifiedMember> founders, IEnumerable<string> vouchedFor)
    {
        if (next.Vouched.Except(vouchedFor, StringComparer.Ordinal).Any())
        {
            var names = string.Join(',', next.Vouched.Select(PlainTerms.Shown));
            return $"it assigns keys to {names} without their owner's signature, so nothing was signed; "
                + $"confirm the digest with the owner over another channel, and then add --vouch-for {names}";
        }

        var unconfirmed = SelfNamed(current, next, founders).Where(one => !vouchedFor.Contains(one.Name, StringComparer.Ordinal));
        return Contradictions(current, next, founders).Select(one => $"{one.Text}, so nothing was signed")
            .Concat(unconfirmed.Select(one => $"{one.Text}, so nothing was signed; "
                + $"confirm the digest with the owner over another channel, and then add --vouch-for {one.Name}"))
            .FirstOrDefault();
    }

    /// <summary>Finds the new entries that the founders' member files do not support, and for which the draft does not vouch.</summary>
    public static IEnumerable<(string Name, string Text)> Unproven(
        EpochTerms current, EpochTerms next, IEnumerable<UnverifiedMember> founders) =>
        Contradictions(current, next, founders).Concat(SelfNamed(current, next, founders));

    private static IEnumerable<(string Name, string Text)> SelfNamed(
        EpochTerms? current, EpochTerms next, IEnumerable<UnverifiedMember> founders) =>
        from member in next.MemberFiles
        let node = current is null ? null : member.NodeIn(current)
        where node is not null && !next.Vouched.Contains(member.Name) && !founders.Any(founder => founder.Name == member.Name)
        let name = PlainTerms.Shown(member.Name)
        select (name, $"only {node} itself says that it belongs to {name}, which is not a founder in your genesis file");

    /// <summary>
    /// Finds the entries that take only part of an unlisted founder: its name, id or replica. Anybody can sign a member file with any name.
    /// </summary>
    private static IEnumerable<(string Name, string Text)> Contradictions(
        EpochTerms? current, EpochTerms next, IEnumerable<UnverifiedMember> founders) =>
        from founder in UnverifiedMember.AsFounders(founders)
        where current?.Limits.Owners.All.Any(founder.Overlaps) != true
        from owner in next.Limits.Owners.All
        where current is not null || next.MemberFiles.Any(file => file.Name == owner.Name)
        where owner.Overlaps(founder) && !owner.Continues(founder) && !next.Vouched.Contains(owner.Name)
        select (owner.Name, $"the entry of {owner.Name} contradicts the member file of the founder {PlainTerms.Shown(founder.Name)}");

    private static string? WhyNot(OwnerTransition owner)
    {
        var name = owner.After.Name;
        if (owner.Before is { } before && (!owner.After.Continues(before) || owner.After.Keys.Length > before.Keys.Length + 1))
            return $"{name} must keep its id and the record of its keys and replicas, and can gain one authority key in an epoch";
        return owner.NeedsVouching && !owner.IsVouchedFor
            ? $"no signature can show that the keys and replicas of {name} are its own; draft again with --vouch-for {name}"
            : null;
    }

    private static string? WhyForged(IEnumerable<UnverifiedMember> files)
    {
        try
        {
            foreach (var file in files)
                file.Verify($"the member file of {file.Name}");
            return null;
        }
        catch (ConfigurationProblemException problem)
        {
            return problem.Message;
        }
    }
}

using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Explains who gains or loses control over an owner's identity in an epoch.</summary>
internal static class OwnerWarnings
{
    private static readonly (string From, string To)[] Similar = [("-", ""), ("0", "o"), ("1", "l"), ("i", "l"), ("rn", "m"), ("vv", "w")];

    public static IEnumerable<string> Of(EpochTerms current, EpochTerms next, OwnerNames names) =>
    [
        .. OfList(current.Limits, next.Limits),
        .. names.All.Select(owner => LossOf(owner, current, next)).OfType<string>(),
        .. next.Observers.Select(node => node.Replica).Where(one => next.IsOfMemberWithoutVote(one) && !current.IsOfMemberWithoutVote(one))
            .Select(one => $"{names.Of(one)} becomes a member without a vote, which can send commands and receive private values; "
                + "a mere reader needs a member file without an authority"),
        .. OwnerTransition.AllOf(current, next).SelectMany(owner => Of(owner, names)),
    ];

    private static IEnumerable<string> OfList(ProtocolLimits current, ProtocolLimits next)
    {
        var (before, after) = (current.Authorities?.Keys ?? [], next.Authorities?.Keys ?? []);
        if (before.All(after.Contains))
            yield break;
        foreach (var key in after.Where(key => !before.Contains(key) && next.Owners.Of(key) is null))
            yield return $"{key} is a new owner, without the data and request ids of a removed authority; --replace-authority keeps them";
    }

    private static IEnumerable<string> Of(OwnerTransition owner, OwnerNames names)
    {
        var name = owner.After.Name;
        if (owner.IsNew && names.All.FirstOrDefault(other => other.Name != name && Folded(other.Name) == Folded(name)) is { } similar)
            yield return $"the new owner {name} is not {similar.Name}, although the names look alike";
        if (owner.NewHolders.Any())
        {
            yield return $"whoever holds {string.Join(" or ", owner.NewHolders)} can act as {name}, with all of its data; "
                + $"confirm the digest with {name}";
        }

        if (owner.IsVouchedFor)
            yield return $"{name} need not sign this epoch: whoever approves it vouches that the keys and replicas of {name} are its own";
    }

    private static string Folded(string name) =>
        Similar.Aggregate(name, (folded, pair) => folded.Replace(pair.From, pair.To, StringComparison.Ordinal));

    /// <summary>A drafter could remove one owner's replica together with another's authority.</summary>
    private static string? LossOf(ListedOwner owner, EpochTerms current, EpochTerms next)
    {
        var (had, has) = (ReplicasIn(current), ReplicasIn(next));
        var keepsAuthority = owner.HasAuthorityIn(next.Limits);
        if (!keepsAuthority && current.Limits.Authorities?.Keys.Any(owner.Keys.Contains) == true)
        {
            return has is not "" ? $"{owner.Name} loses its authority, although its replica {has} stays"
                : had is not "" ? $"{owner.Name} loses its authority and its replica {had}"
                : $"{owner.Name} loses its authority";
        }

        return had is "" || has is not "" ? null
            : keepsAuthority ? $"{owner.Name} loses its replica {had}, but keeps its authority"
            : $"{owner.Name} loses its replica {had}";

        string ReplicasIn(EpochTerms terms) => string.Join(", ", terms.Validators
            .Concat(terms.Observers.Where(node => current.IsOfMemberWithoutVote(node.Replica)))
            .Select(node => node.Replica).Where(owner.Replicas.Contains));
    }
}

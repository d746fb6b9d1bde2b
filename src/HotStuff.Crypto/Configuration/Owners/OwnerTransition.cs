using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>What an epoch does to one owner of its list.</summary>
internal sealed class OwnerTransition(EpochTerms current, EpochTerms next, ListedOwner after)
{
    public ListedOwner After => after;

    public bool IsNew => current.Limits.Owners.Named(after.Name) is null;

    public bool IsVouchedFor => next.Vouched.Contains(after.Name);

    /// <summary>The owner's current entry, or else what its member file shows; null if nothing shows who the owner is.</summary>
    public ListedOwner? Before { get; } = current.Limits.Owners.Named(after.Name) ?? FromFile(current, next, after.Name);

    /// <summary>The owner's current nodes, of which one must approve the <see cref="NewHolders"/>.</summary>
    public IEnumerable<ReplicaId> Approvers =>
        current.Nodes.Select(node => node.Replica).Where(replica => Before?.Replicas.Contains(replica) == true);

    /// <summary>
    /// Describes the keys that can act for the owner in the next epoch, and cannot now. A node's key counts, because it could approve a new
    /// authority key one epoch later.
    /// </summary>
    public IEnumerable<string> NewHolders
    {
        get
        {
            if (Before is null)
                yield break;
            // The authority may have been removed because its key was stolen.
            var returns = after.HasAuthorityIn(next.Limits) && !Before.HasAuthorityIn(current.Limits) && (!IsNew || Approvers.Any());
            if (after.Authority != Before.Authority || returns)
                yield return $"the authority key {after.Authority}";
            foreach (var replica in after.Replicas.Except(Before.Replicas))
                yield return $"the keys of {replica}";
            foreach (var replica in Approvers.Where(replica => KeyOf(next, replica) is { } key && key != KeyOf(current, replica)))
                yield return $"the new keys of {replica}";
        }
    }

    /// <summary>Whether no signature of the owner could justify this transition.</summary>
    public bool NeedsVouching => Before is null
        || (NewHolders.Any() && !Approvers.Any())
        || after.Replicas.Except(Before.Replicas).Any(replica => replica.Index < current.NextReplica)
        || GainsNode;

    // An owner may replace its nodes. A further one could be a joining member's, for which the others could then consent.
    private bool GainsNode => next.Nodes.Count(node => after.Replicas.Contains(node.Replica)) > Math.Max(1, Approvers.Count());

    public static IEnumerable<OwnerTransition> AllOf(EpochTerms current, EpochTerms next) =>
        next.Limits.Owners.All.Select(owner => new OwnerTransition(current, next, owner));

    private static string? KeyOf(EpochTerms terms, ReplicaId replica) =>
        terms.Nodes.FirstOrDefault(node => node.Replica == replica)?.IdentityKey;

    private static ListedOwner? FromFile(EpochTerms current, EpochTerms next, string name)
    {
        if (next.MemberFiles.FirstOrDefault(one => one.Name == name) is not { } file)
            return null;
        // A node can sign any name. Only the first list takes its word, because the approvers compare that list with the founders.
        if (file.NodeIn(current) is { } existing)
            return current.Limits.Owners.IsEmpty ? file.AsOwnerOf(existing) : null;
        // A member file never expires, so whoever finds its retired identity key must not get an existing authority with it.
        return file.NodeIn(next) is { } added && added.Index >= current.NextReplica && !file.AsOwnerOf(added).HasAuthorityIn(current.Limits)
            ? file.AsOwnerOf(added)
            : null;
    }
}

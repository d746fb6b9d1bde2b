using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Drafts the next epoch's list of owners. A chain without a list gets one only on request.</summary>
internal sealed record OwnerChanges
{
    /// <summary>The member files in the drafter's genesis file.</summary>
    public IReadOnlyList<UnverifiedMember> Founders { get; init; } = [];

    /// <summary>Whether to list the founders that still have their replica or their authority (<c>--list-owners</c>).</summary>
    public bool ListsFounders { get; init; }

    /// <summary>Current owners to list by their member files (<c>--owner FILE</c>).</summary>
    public IReadOnlyList<UnverifiedMember> Filed { get; init; } = [];

    /// <summary>Current owners to list without a member file (<c>--owner NAME=KEY</c>).</summary>
    public IReadOnlyList<ListedOwner> Declared { get; init; } = [];

    /// <summary>Members that get a node in the next epoch. One with a listed name is that owner, with new keys.</summary>
    public IReadOnlyList<UnverifiedMember> Joining { get; init; } = [];

    /// <summary>A replacement belongs to the owner of the replica that it replaces.</summary>
    public IReadOnlyList<(ReplicaId Old, ReplicaId New)> Replacements { get; init; } = [];

    /// <summary><c>--replace-authority</c>.</summary>
    public IReadOnlyList<(string Name, string Key)> Authorities { get; init; } = [];

    /// <summary><c>--vouch-for</c>. The draft also vouches for every owner that cannot sign it.</summary>
    public IReadOnlyList<string> VouchedFor { get; init; } = [];

    /// <summary>Completes the next terms, which already have their nodes.</summary>
    /// <exception cref="ConfigurationProblemException">A change does not fit the current epoch.</exception>
    public EpochTerms ApplyTo(EpochTerms next, EpochTerms current)
    {
        var owners = ListedIn(current);
        foreach (var (old, replacement) in Replacements)
        {
            if (owners.Of(old) is { } owner)
                owners = owners.With(owner with { Replicas = owner.Replicas.Add(replacement) });
        }

        if (!owners.IsEmpty)
            owners = Joining.Aggregate(owners, (list, member) => list.With(Joined(list.Named(member.Name), member, next)));
        foreach (var (name, key) in Authorities)
        {
            var owner = owners.Named(name) ?? throw new ConfigurationProblemException(
                $"--replace-authority names {PlainTerms.Shown(name)}; allowed: "
                + string.Concat(owners.All.Select(listed => $"{listed.Name}, ")) + "a name that --owner adds");
            owners = owners.With(owner with { Keys = owner.Keys.Add(key) });
        }

        var limits = next.Limits with { Owners = owners, Authorities = WithNewKeys(next.Limits.Authorities, owners, current) };
        return WithEvidence(next with { Limits = limits }, current);
    }

    private static ListedOwner Joined(ListedOwner? owner, UnverifiedMember member, EpochTerms next)
    {
        var replica = member.NodeIn(next)!.Value;
        if (owner is null)
            return member.AsOwnerOf(replica);
        // A promoted observer may bring its first authority.
        if (owner.Replicas.Contains(replica))
            return owner.Keys.IsEmpty && member.Authority is { } first ? owner with { Keys = [first] } : owner;
        if (next.Nodes.Any(node => owner.Replicas.Contains(node.Replica)))
        {
            throw new ConfigurationProblemException(
                $"an owner has the name {owner.Name} already; if these are its new keys, add --remove-member with its old file");
        }

        var keys = member.Authority is { } key && key != owner.Authority ? owner.Keys.Add(key) : owner.Keys;
        return owner with { Keys = keys, Replicas = owner.Replicas.Add(replica) };
    }

    private OwnerList ListedIn(EpochTerms current)
    {
        var filed = Filed.Select(file => file.AsOwnerOf(file.NodeIn(current) ?? throw new ConfigurationProblemException(
            $"no replica has the key of {file.Name}; if it has new keys, use --owner {file.Name}=KEY,I")));
        if (Declared.FirstOrDefault(owner => !owner.HasAuthorityIn(current.Limits)) is { } stranger)
            throw new ConfigurationProblemException($"--owner gives {stranger.Name} the key {stranger.Id}; allowed: a current authority");
        List<ListedOwner> owners = [.. current.Limits.Owners.All, .. filed, .. Declared];
        if (!ListsFounders && !(current.Limits.Owners.IsEmpty && owners.Count + Authorities.Count > 0))
            return new OwnerList(owners);

        var founders = UnverifiedMember.AsFounders(Founders)
            .Where(founder => founder.HasAuthorityIn(current.Limits) || current.Nodes.Any(node => founder.Replicas.Contains(node.Replica)))
            .Where(founder => !owners.Exists(founder.Overlaps));
        return new OwnerList([.. owners, .. founders]) is { IsEmpty: false } list
            ? list
            : throw new ConfigurationProblemException("the genesis file names no current owner; name each one with --owner");
    }

    private ClientAuthorities? WithNewKeys(ClientAuthorities? authorities, OwnerList owners, EpochTerms current)
    {
        if (authorities is null)
            return Authorities.Count == 0 ? null : throw new ConfigurationProblemException("this chain cannot have authorities");
        var replaced = (current.Limits.Authorities?.Keys ?? []).Where(key => owners.Of(key) is { } owner && owner.Authority != key);
        List<string> keys = [.. authorities.Keys.Except(replaced, StringComparer.Ordinal), .. Authorities.Select(added => added.Key)];
        return keys.Count is > 0 and <= ClientAuthorities.MaxKeys
            ? new ClientAuthorities(keys)
            : throw new ConfigurationProblemException(
                $"the next epoch has {keys.Count} authorities; allowed: 1 to {ClientAuthorities.MaxKeys}");
    }

    /// <summary>Attaches the member files that show who the new owners are, and vouches for the others.</summary>
    private EpochTerms WithEvidence(EpochTerms next, EpochTerms current)
    {
        var files = Filed.Concat(Founders).Concat(Joining).Where(file => next.Limits.Owners.Named(file.Name) is { } owner
            && new OwnerTransition(current, next with { MemberFiles = [file] }, owner) is { IsNew: true, Before: { } shown }
            && owner.Continues(shown));
        var filed = next with { MemberFiles = [.. files.DistinctBy(file => file.Name, StringComparer.Ordinal)], Vouched = [] };
        var unsigned = OwnerTransition.AllOf(current, filed).Where(owner => owner.NeedsVouching).Select(owner => owner.After.Name);
        var unproven = OwnerRules.Unproven(current, filed, Founders).Select(one => one.Name);
        return filed with { Vouched = [.. new SortedSet<string>([.. VouchedFor, .. unsigned, .. unproven], StringComparer.Ordinal)] };
    }
}

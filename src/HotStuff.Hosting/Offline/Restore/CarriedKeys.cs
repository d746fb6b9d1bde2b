using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>The changes of keys that a restore gives up, and that its salvage repeats, so that no stolen key is valid again.</summary>
/// <param name="kept">The epoch in which the restored history ends.</param>
/// <param name="lost">The latest epoch that the copies or the remembered epochs prove, which may be the same.</param>
/// <param name="revoked">The revocations in the blocks that are given up.</param>
internal sealed class CarriedKeys(EpochConfiguration kept, EpochConfiguration lost, IReadOnlyList<Revocation> revoked)
{
    // A salvage must fit in a block, whatever a member has revoked.
    private const int MaxPerAuthority = 100;

    private const int BytesPerRevocation = 160;

    /// <summary>The latest lost epoch that the member remembers. The copies may have another history, which is then repeated.</summary>
    public EpochConfiguration? Remembered { get; init; }

    public int RevocationCount => Revocations.Distinct().Count();

    private IReadOnlyList<string> Authorities => kept.Limits.Authorities?.Keys ?? [];

    private IEnumerable<string> Retired => Authorities.Except(lost.Limits.Authorities?.Keys ?? [], StringComparer.Ordinal);

    private IEnumerable<ListedOwner> Rekeyed =>
        Retired.Select(lost.Limits.Owners.Of).OfType<ListedOwner>().Where(owner => owner.HasAuthorityIn(lost.Limits));

    // The share of a threshold key is of no use without the other shares of its epoch.
    private IEnumerable<Validator> Rotated => lost.Validators.Where(later =>
        kept.Commitments.IsEmpty && kept.Find(later.Replica) is { } earlier && earlier.IdentityKey != later.IdentityKey);

    private IEnumerable<IGrouping<string?, Revocation>> ByAuthority => revoked.GroupBy(one => one.Authority, StringComparer.Ordinal);

    private int Share => Math.Min(
        MaxPerAuthority,
        Math.Min(RevocationList.MaxCount, kept.Limits.MaxBlockBytes / BytesPerRevocation) / 2 / Math.Max(1, ByAuthority.Count()));

    private IEnumerable<Revocation> Revocations => ByAuthority.SelectMany(same => same.Take(Share));

    public IEnumerable<string> Describe() =>
    [
        .. Revocations.Select(one => $"The salvage revokes the client key {one.Key} again."),
        .. Retired.Select(key => $"The salvage retires the authority key {key} again."),
        .. Rotated.Select(validator => $"The salvage gives {validator.Replica} its later keys again."
            + (kept.Limits.Owners.Of(validator.Replica) is { } owner
                ? $" Unless {owner.Name} can still approve with the earlier key, draft with --vouch-for {owner.Name}."
                : "")),
        .. ByAuthority.Where(same => same.Count() > Share).Select(same =>
            $"warning: {same.Count() - Share} more revocations of the authority {same.Key} do not fit in the salvage: "
            + "draft it with --replace-authority"),
        .. Authorities.Except(Retired.Concat((Remembered ?? lost).Limits.Authorities?.Keys ?? []), StringComparer.Ordinal)
            .Select(key => $"warning: the authority key {key} is valid again, unless the salvage has --replace-authority"),
        .. kept.Terms.Nodes.Where(node => IsGone(node, lost) || IsGone(node, Remembered ?? lost))
            .Select(node => node.Replica).Except(Rotated.Select(validator => validator.Replica))
            .Select(node => $"warning: the old keys of {node} are valid again, unless the salvage has --remove or --rotate {node.Index}"),
    ];

    /// <summary>Drafts the salvage with these changes, and with further ones, which take precedence.</summary>
    public NextEpoch Draft(Salvage salvage, DraftedValidators members, OwnerChanges owners, IEnumerable<Revocation> further) =>
        NextEpoch.DraftWithObservers(
            kept,
            members.Observers,
            (members.Keys?.Validators ?? kept.Validators).Select(WithLaterKeys),
            limits: kept.Limits with { Authorities = NextAuthorities() },
            commitments: members.Keys?.Commitments,
            salvage: salvage,
            owners: WithLaterKeys(owners),
            revoked: new RevocationList(Revocations.Concat(further)));

    private static bool IsGone(Validator node, EpochConfiguration later) => later.FindNode(node.Replica)?.IdentityKey != node.IdentityKey;

    private Validator WithLaterKeys(Validator validator) =>
        kept.Validators.Contains(validator) && Rotated.FirstOrDefault(later => later.Replica == validator.Replica) is { } rotated
            ? rotated with { Address = validator.Address }
            : validator;

    // The list of owners may itself have begun in a lost epoch.
    private OwnerChanges WithLaterKeys(OwnerChanges owners)
    {
        var listed = kept.Limits.Owners.IsEmpty ? owners.Founders.Select(one => one.Name) : kept.Limits.Owners.All.Select(one => one.Name);
        var unlisted = Rekeyed.ExceptBy(listed.Concat(owners.Filed.Select(one => one.Name)), one => one.Name, StringComparer.Ordinal)
            .Select(owner => owner with { Keys = [owner.Id], Replicas = owner.Replicas.RemoveAll(node => kept.FindNode(node) is null) });
        var replaced = Rekeyed.Select(owner => (owner.Name, Key: owner.Authority!));
        return owners with
        {
            Declared = [.. owners.Declared.UnionBy(unlisted, owner => owner.Name, StringComparer.Ordinal)],
            Authorities = [.. owners.Authorities.UnionBy(replaced, one => one.Name, StringComparer.Ordinal)],
        };
    }

    // Without the list of owners, a replacement removes one key and adds another. With it, OwnerChanges exchanges the two.
    private ClientAuthorities? NextAuthorities()
    {
        var removed = Retired.Except(Rekeyed.SelectMany(owner => owner.Keys), StringComparer.Ordinal).ToList();
        if (removed.Count == 0)
            return kept.Limits.Authorities;
        var unowned = lost.Limits.Authorities!.Keys.Where(key => lost.Limits.Owners.Of(key) is null);
        var keys = Authorities.Except(removed, StringComparer.Ordinal).Union(unowned, StringComparer.Ordinal).ToList();
        return keys.Count > 0 ? new ClientAuthorities(keys) : lost.Limits.Authorities;
    }
}

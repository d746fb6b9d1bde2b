namespace HotStuff.Consensus;

/// <summary>Names replicas, keys and clients for people. Every owner's name is safe to print.</summary>
/// <remarks>
/// Execution uses <see cref="EpochOwners"/> instead: the founders come from a part of the genesis file on which replicas need not agree.
/// </remarks>
/// <param name="listed">The latest known list. It also names the replicas and keys of earlier epochs.</param>
/// <param name="founders">The fallback for owners that the list lacks.</param>
internal sealed class OwnerNames(OwnerList listed, params IEnumerable<ListedOwner> founders)
{
    private readonly OwnerList _owners =
        new([.. listed.All, .. founders.Where(founder => ListedOwner.IsName(founder.Name) && !listed.All.Any(founder.Overlaps))]);

    public static OwnerNames None { get; } = new(OwnerList.Empty);

    /// <summary>Sorted by name, including the owners that have left.</summary>
    public IReadOnlyList<ListedOwner> All => _owners.All;

    /// <summary>Such as <c>gamma</c>; null if unknown.</summary>
    public string? Of(ReplicaId replica) => _owners.Of(replica)?.Name;

    /// <summary>The name for an owner's id, or for a current or former authority key, in lower-case hex; null if unknown.</summary>
    public string? Of(string? key) => key is null ? null : _owners.Of(key)?.Name;

    /// <summary>The id for a name, an id or an authority key; null if unknown.</summary>
    public string? IdOf(string nameOrKey) => (_owners.Named(nameOrKey) ?? _owners.Of(nameOrKey))?.Id;

    /// <summary><c>r3 (gamma)</c>, or <c>r3</c> if the owner is unknown.</summary>
    public string Label(ReplicaId replica) => Of(replica) is { } name ? $"{replica} ({name})" : $"{replica}";

    /// <summary><c>r0 (alpha), r3 (gamma)</c>.</summary>
    public string Labels(IEnumerable<ReplicaId> replicas) => string.Join(", ", replicas.Select(Label));
}

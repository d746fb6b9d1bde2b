namespace HotStuff.Consensus;

/// <summary>The owners as execution sees them. They depend only on the terms of one epoch. Immutable, compared by value.</summary>
internal sealed class EpochOwners : IEquatable<EpochOwners>
{
    private readonly OwnerList _listed;
    private readonly Dictionary<string, ChainOwner> _byNameOrId = new(StringComparer.Ordinal);

    public EpochOwners(ClientAuthorities? authorities, OwnerList listed)
    {
        _listed = listed;
        Current = [.. (authorities?.Keys ?? []).Select(Of).OrderBy(owner => owner.Name, StringComparer.Ordinal)];
        // A listed name is shorter than an id, so it cannot stand for another owner.
        foreach (var owner in Current)
            _byNameOrId[owner.Id] = _byNameOrId[owner.Name] = owner;
    }

    public static EpochOwners None { get; } = new(authorities: null, OwnerList.Empty);

    /// <summary>The owners that have an authority, sorted by name. Rules see this order, so it must never change.</summary>
    public IReadOnlyList<ChainOwner> Current { get; }

    /// <summary>Finds one of the <see cref="Current"/> owners.</summary>
    public ChainOwner? Find(string nameOrId) => _byNameOrId.GetValueOrDefault(nameOrId);

    /// <summary>The owner for which a current or former authority key acts.</summary>
    public ChainOwner Of(string key) => _listed.Of(key) is { } owner ? new(owner.Id, owner.Name) : new(key, key);

    public bool Equals(EpochOwners? other) => other is not null && _listed.Equals(other._listed) && Current.SequenceEqual(other.Current);

    public override bool Equals(object? obj) => Equals(obj as EpochOwners);

    public override int GetHashCode() => Current.Count;
}

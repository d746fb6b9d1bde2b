using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>The owners that a chain's terms list. An unlisted authority is its own owner. Immutable, compared by value.</summary>
internal sealed class OwnerList : IEquatable<OwnerList>
{
    private readonly Dictionary<string, ListedOwner> _byKey = new(StringComparer.Ordinal);

    public OwnerList(IEnumerable<ListedOwner> owners)
    {
        All = [.. owners.OrderBy(owner => owner.Name, StringComparer.Ordinal)];
        foreach (var owner in All)
        {
            foreach (var key in owner.Identifiers)
                _byKey.TryAdd(key, owner);
        }
    }

    public static OwnerList Empty { get; } = new([]);

    /// <summary>Sorted by name.</summary>
    public ImmutableArray<ListedOwner> All { get; }

    public bool IsEmpty => All.IsEmpty;

    public ListedOwner? Named(string name) => All.FirstOrDefault(owner => owner.Name == name);

    public ListedOwner? Of(ReplicaId replica) => All.FirstOrDefault(owner => owner.Replicas.Contains(replica));

    /// <summary>Finds an owner by its id, or by a current or former authority key.</summary>
    public ListedOwner? Of(string key) => _byKey.GetValueOrDefault(key);

    /// <summary>The id of the owner for which an authority key acts.</summary>
    public string IdOf(string key) => Of(key)?.Id ?? key;

    /// <summary>Adds an owner, or replaces the one with its name.</summary>
    public OwnerList With(ListedOwner owner) => new([.. All.Where(other => other.Name != owner.Name), owner]);

    public bool Equals(OwnerList? other) => other is not null && All.AsSpan().SequenceEqual(other.All.AsSpan());

    public override bool Equals(object? obj) => Equals(obj as OwnerList);

    public override int GetHashCode() => All.Length;
}

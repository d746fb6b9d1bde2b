using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>An organization on a chain. It keeps its id and name when its keys and replicas change. Compared by value.</summary>
/// <param name="Id">Its first authority key, or the first identity key of an owner that joined without an authority.</param>
/// <param name="Name">Its name for people.</param>
/// <param name="Keys">Every authority key that it has had, oldest first.</param>
/// <param name="Replicas">Every validator and observer that it has had, in ascending order.</param>
internal sealed record ListedOwner(string Id, string Name, ImmutableArray<string> Keys, ImmutableArray<ReplicaId> Replicas)
{
    public const string AllowedName = "1 to 32 small letters, digits and hyphens, starting with a letter";

    /// <summary>Its latest key, which is valid only while it is among the <see cref="ProtocolLimits.Authorities"/>.</summary>
    public string? Authority => Keys.LastOrDefault();

    /// <summary>The id and the keys, each once.</summary>
    public IEnumerable<string> Identifiers => Keys.Contains(Id) ? Keys : Keys.Prepend(Id);

    // One alphabet and one case, so that a name is safe to print and hard to imitate.
    public static bool IsName(string name) =>
        name is [>= 'a' and <= 'z', ..] and { Length: <= 32 }
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    /// <summary>Whether this is the same owner, with at most further keys and replicas.</summary>
    public bool Continues(ListedOwner earlier) => Id == earlier.Id && Name == earlier.Name
        && Keys.AsSpan().StartsWith(earlier.Keys.AsSpan()) && earlier.Replicas.All(Replicas.Contains);

    public bool HasAuthorityIn(ProtocolLimits limits) => Authority is { } key && limits.Authorities?.Keys.Contains(key) == true;

    /// <summary>Whether the two have a name, an id, a key or a replica in common.</summary>
    public bool Overlaps(ListedOwner other) => Name == other.Name
        || Identifiers.Intersect(other.Identifiers, StringComparer.Ordinal).Any() || Replicas.Any(other.Replicas.Contains);

    public bool Equals(ListedOwner? other) => other is not null && Id == other.Id && Name == other.Name
        && Keys.AsSpan().SequenceEqual(other.Keys.AsSpan()) && Replicas.AsSpan().SequenceEqual(other.Replicas.AsSpan());

    public override int GetHashCode() => Id.GetHashCode(StringComparison.Ordinal);
}

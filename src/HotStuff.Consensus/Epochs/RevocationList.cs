using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>A revoked client key, and the authority whose grants it loses; null for all authorities. Both are hexadecimal.</summary>
internal readonly record struct Revocation(string Key, string? Authority);

/// <summary>The revocations that a salvage carries, sorted and compared by value.</summary>
internal sealed record RevocationList
{
    public const int MaxCount = 4096;

    public RevocationList(IEnumerable<Revocation> revocations) =>
        All = [.. revocations.Distinct().OrderBy(one => $"{one.Authority} {one.Key}", StringComparer.Ordinal)];

    public static RevocationList Empty { get; } = new([]);

    public ImmutableArray<Revocation> All { get; }

    public bool Equals(RevocationList? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Length;
}

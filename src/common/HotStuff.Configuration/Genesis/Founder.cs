using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>An owner whose member file is in the genesis file. <c>hotstuff member check</c> has verified that file.</summary>
internal sealed record Founder(string Name, string IdentityKey, string? Authority)
{
    /// <summary>The whole member file, which every copy of the genesis file keeps.</summary>
    public string Json { get; private init; } = "{}";

    public static Founder Decode(JsonFields member) =>
        new(member.Text("name"), member.Text("identityKey"), member.OptionalText("authority")) { Json = member.Json };

    /// <summary>The founders as they were in epoch 0. A genesis file has their member files in the order of their replicas.</summary>
    public static IEnumerable<ListedOwner> AsOwners(IEnumerable<Founder> founders) =>
        founders.Select((founder, i) => ListedOwner.Joining(founder.Name, founder.IdentityKey, founder.Authority, new ReplicaId(i)));

    /// <summary>Says what an epoch takes from this owner; null if nothing. A drafter could pair one's replica with another's key.</summary>
    public string? LossIn(EpochTerms current, EpochTerms next)
    {
        var name = PlainTerms.Shown(Name);
        var replica = current.Validators.FirstOrDefault(validator => validator.IdentityKey == IdentityKey)?.Replica;
        var keepsReplica = next.Validators.Any(validator => validator.Replica == replica);
        if (HasAuthorityIn(current) && !HasAuthorityIn(next))
        {
            return replica is null ? $"{name} loses its authority"
                : keepsReplica ? $"{name} loses its authority, although its replica {replica} stays"
                : $"{name} loses its authority and its replica {replica}";
        }

        return replica is null || keepsReplica ? null
            : HasAuthorityIn(next) ? $"{name} loses its replica {replica}, but keeps its authority"
            : $"{name} loses its replica {replica}";
    }

    private bool HasAuthorityIn(EpochTerms terms) => Authority is not null && terms.Limits.Authorities?.Keys.Contains(Authority) == true;
}

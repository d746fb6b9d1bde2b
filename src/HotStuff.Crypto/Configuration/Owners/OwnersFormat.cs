using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The JSON of an <see cref="OwnerList"/>, and the rules that every list follows.</summary>
internal static class OwnersFormat
{
    public const string Key = "owners";

    /// <summary>Owners that have left stay listed, so this exceeds the number of nodes.</summary>
    public const int MaxOwners = 1024;

    private const int MaxKeysOrReplicas = 1024;

    public static JsonArray Encode(OwnerList owners) => new([.. owners.All.Select(owner => (JsonNode)new JsonObject
    {
        ["name"] = owner.Name,
        ["id"] = owner.Id,
        ["keys"] = GenesisFile.Texts(owner.Keys),
        ["replicas"] = new JsonArray([.. owner.Replicas.Select(replica => JsonValue.Create(replica.Index))]),
    })]);

    public static Digest DigestOf(OwnerList owners) => Digest.Of(JsonSerializer.SerializeToUtf8Bytes(Encode(owners)));

    public static OwnerList Decode(JsonFields terms) =>
        terms.Has(Key) ? new OwnerList(terms.Objects(Key, 1, MaxOwners).Select(DecodeOwner)) : OwnerList.Empty;

    /// <summary>Like <see cref="ProtocolLimits.WithOwners"/>, for owners from a user. Each has its id as its only key.</summary>
    /// <exception cref="ConfigurationProblemException">A key is invalid, or there are too many.</exception>
    public static ProtocolLimits AddTo(ProtocolLimits limits, IReadOnlyCollection<ListedOwner> owners)
    {
        if (owners.FirstOrDefault(owner => !Ed25519PublicKeys.IsKey(owner.Id)) is { } wrong)
        {
            throw ConfigurationProblemException.Of(
                Key, $"the id of {PlainTerms.Shown(wrong.Name)}", PlainTerms.Shown(wrong.Id), $"a public key, {Ed25519PublicKeys.Allowed}");
        }

        var count = owners.Select(owner => owner.Id).Union(limits.Authorities?.Keys ?? [], StringComparer.Ordinal).Count();
        return count <= ClientAuthorities.MaxKeys
            ? limits.WithOwners(owners)
            : throw new ConfigurationProblemException($"the chain has {count} authorities; allowed: up to {ClientAuthorities.MaxKeys}");
    }

    /// <summary>Explains why the list is malformed or ambiguous; null if it is valid.</summary>
    public static string? Problem(ProtocolLimits limits)
    {
        var owners = limits.Owners.All;
        if (owners.Length > MaxOwners)
            return $"{owners.Length} are listed; allowed: up to {MaxOwners}";
        return owners.Select(Problem).FirstOrDefault(problem => problem is not null)
            ?? Repeated("name", owners.Select(owner => owner.Name))
            ?? Repeated("key", owners.SelectMany(owner => owner.Identifiers))
            ?? Repeated("replica", owners.SelectMany(owner => owner.Replicas.Select(replica => $"{replica}")))
            ?? (from key in limits.Authorities?.Keys ?? []
                let owner = limits.Owners.Of(key)
                where owner is not null && owner.Authority != key
                select $"{key} cannot be an authority, because it is an earlier key of {owner.Name}").FirstOrDefault();
    }

    private static string? Problem(ListedOwner owner)
    {
        if (!ListedOwner.IsName(owner.Name))
            return $"a name is {PlainTerms.Shown(owner.Name)}; allowed: {ListedOwner.AllowedName}";
        if (owner.Keys.Length > MaxKeysOrReplicas || owner.Replicas.Length > MaxKeysOrReplicas)
            return $"{owner.Name} has had more than {MaxKeysOrReplicas} keys or replicas";
        // Keys are compared as text, so each has one spelling.
        return owner.Identifiers.All(key => key.Length == 2 * Ed25519PublicKeys.KeySize && key.All(char.IsAsciiHexDigitLower))
            ? null
            : $"the id or a key of {owner.Name} is malformed; allowed: {Ed25519PublicKeys.Allowed}, in lower case";
    }

    private static string? Repeated(string kind, IEnumerable<string> values)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        return values.FirstOrDefault(value => !seen.Add(value)) is { } repeated
            ? $"the {kind} {repeated} is listed twice, and can never be used again or by another owner"
            : null;
    }

    private static ListedOwner DecodeOwner(JsonFields fields)
    {
        var owner = new ListedOwner(
            fields.Text("id"),
            fields.Text("name"),
            [.. fields.Texts("keys", MaxKeysOrReplicas)],
            [.. fields.Replicas("replicas", MaxKeysOrReplicas, EpochRules.MaxReplica).Order()]);
        fields.NoOthers();
        return owner;
    }
}

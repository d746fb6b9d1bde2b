using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// The terms of a genesis or an epoch in plain words, for the people who agree to them. The list is derived from the JSON that they sign,
/// so it omits nothing: a key without a name in this class is listed under its JSON path.
/// </summary>
internal static class PlainTerms
{
    private const int MaxWholeText = 100;
    private const int ShownOfEachEnd = 24;

    // In display order. Absent says what it means if the file omits the key.
    private static readonly (string Path, string Name, string? Absent)[] Known =
    [
        ("chain", "chain", null),
        ("chainId", "chain id", null),
        ("version", "file format", null),
        ("epoch", "epoch", null),
        ("protocol", "protocol", null),
        ("leaders", "leader election", null),
        ("signatures", "signature scheme", null),
        ("stateMachine", "state machine", "not named"),
        ("stateMachineVersion", "state machine version", null),
        ("clients", "clients", null),
        ("clients.authorities", "authority", null),
        ("limits.maxBlockCommands", "commands per block", null),
        ("limits.maxBlockBytes", "bytes per block", null),
        ("limits.maxCommandBytes", "bytes per command", null),
        ("limits.clientWindow", "commands in flight per client", null),
        ("limits.maxSessions", "client sessions kept", null),
        ("limits.maxResultBytes", "bytes of results kept for retries", "the size of 64 full blocks"),
        ("limits.storageQuota", "bytes that each member may store", "no limit"),
        ("limits.responseQuota", "bytes of responses for each member", "a share of the service's limit"),
        ("limits.historyQuota", "history bytes per member and hour", "no limit"),
        ("limits.snapshotBlocks", "blocks between snapshots", null),
        ("limits.snapshotBytes", "command bytes between snapshots", null),
        ("checkpoints", "checkpoints", GenesisFile.Whole),
        ("blocks", "block format", "1 or 2"),
        ("typedFormat", "typed format", "1"),
        ("salvage", "salvage", null),
        ("history", "history to which client sessions are bound", null),
        ("historyId", "history to which signatures are bound", null),
        ("revoked.key", "revoked client key", null),
        ("revoked.authority", "authority that revokes key", null),
        ("nextReplica", "next free replica number", null),
        ("commitments", "group key commitment", null),
        ("validators.host", "host", null),
        ("validators.identityKey", "identity key", null),
        ("validators.shareKey", "share key", null),
        ("validators.consensusPort", "port for replicas", null),
        ("validators.clientPort", "port for clients", null),
        ("validators.opsPort", "port for the management cluster", null),
        ("validators.httpPort", "port for HTTP", null),
        ("validators.commandPort", "port for operator commands", null),
    ];

    /// <summary>Lists the chain's terms, then each replica's. The terms need not be valid, and may lack keys.</summary>
    public static IReadOnlyList<Term> Of(EpochTerms terms)
    {
        var json = GenesisFile.Encode(terms);
        // A genesis file implies these.
        json["epoch"] = terms.Epoch.Number;
        json["stateMachineVersion"] = terms.StateMachineVersion;
        json["nextReplica"] = terms.NextReplica;
        if (terms.ChainId != default)
            json["chainId"] = terms.ChainId.Hash.ToString();

        // An observer's terms have the same names as a validator's, so that a promotion shows only what it changes.
        List<JsonNode?> nodes = [.. json["validators"]!.AsArray(), .. json["observers"]?.AsArray() ?? []];
        json.Remove("validators");
        json.Remove("observers");
        json.Remove(OwnersFormat.Key);
        json.Remove("memberFiles");
        json.Remove("vouched");
        List<Term> chain = [.. json.SelectMany(entry => Flatten(entry.Key, entry.Value))];
        chain.RemoveAll(term => term.Key is "clients" or "salvage");
        if (terms.Salvage is { } salvage)
            chain.AddRange(TermsOf(salvage));
        chain.Add(new Term("clients", "clients", ClientsOf(terms.Limits)));
        chain.AddRange(
        [
            .. Known.Where(known => known.Absent is not null && !chain.Exists(term => term.Key == known.Path))
                .Select(known => new Term(known.Path, known.Name, known.Absent!)),
        ]);
        return [.. InOrder(chain), .. OwnersOf(terms), .. MembersOf(terms), .. nodes.SelectMany(node => ReplicaTermsOf(node!.AsObject()))];
    }

    /// <summary>One line for each term, such as <c>r2 host: gamma.example</c>.</summary>
    public static IEnumerable<string> Lines(EpochTerms terms) => Of(terms).Select(term => $"{term.Name}: {term.Value}");

    /// <summary>
    /// Renders untrusted text as one word of ASCII, so that it cannot move the cursor, imitate other letters, or wrap into what looks like
    /// another line. Long text is shortened, and identified by its digest.
    /// </summary>
    public static string Shown(string text)
    {
        var word = string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or ':'
            ? c.ToString()
            : string.Create(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}")));
        if (word.Length <= MaxWholeText)
            return word.Length == 0 ? "(empty)" : word;
        var digest = Digest.Of(Encoding.ASCII.GetBytes(word)).ToString();
        return $"{word[..ShownOfEachEnd]}...{word[^ShownOfEachEnd..]} ({text.Length} characters, digest {digest[..32]})";
    }

    // The file has all of these in one hexadecimal string.
    private static Term[] TermsOf(Salvage salvage) =>
    [
        new("salvage", "salvage number", salvage.Number.ToString(CultureInfo.InvariantCulture)),
        new("salvage", "salvage continues from block", salvage.From.Block.Hash.ToString()),
        .. salvage.Restores.All.Select((nonce, i) => new Term("salvage", $"salvage is for restore {i + 1}", $"{nonce:x16}")),
        new(
            "salvage",
            "salvage block was certified in",
            $"epoch {salvage.From.Statement.Epoch.Number}, view {salvage.From.View.Number}, phase {salvage.From.Statement.Phase}"),
        new("salvage", "salvage block's quorum signature", Shown(Convert.ToHexStringLower(salvage.From.Signature.Bytes.Span))),
    ];

    private static string ClientsOf(ProtocolLimits limits) =>
        limits.Authorities is not null ? "need a grant from an authority"
        : limits.SignedCommands ? "sign their commands, and need no grant"
        : "do not sign their commands";

    private static IEnumerable<Term> OwnersOf(EpochTerms terms)
    {
        foreach (var owner in terms.Limits.Owners.All)
        {
            var name = Shown(owner.Name);
            yield return new Term("owners.id", $"id of {name}", Shown(owner.Id));
            foreach (var (i, key) in owner.Keys.Index())
                yield return new Term("owners.keys", $"authority key {i + 1} of {name}", Shown(key));
            if (!owner.Replicas.IsEmpty)
                yield return new Term("owners.replicas", $"current and former replicas of {name}", string.Join(", ", owner.Replicas));
        }

        // The files only prove the entries above, so their contents would add nothing.
        if (!terms.MemberFiles.IsEmpty)
            yield return new Term("memberFiles", "member files", string.Join(", ", terms.MemberFiles.Select(file => Shown(file.Name))));
        if (!terms.Vouched.IsEmpty)
            yield return new Term("vouched", "vouched for", string.Join(", ", terms.Vouched.Select(Shown)));
    }

    private static IEnumerable<Term> MembersOf(EpochTerms terms)
    {
        yield return new Term("validators", "replicas", string.Join(", ", terms.Validators.Select(validator => validator.Replica)));
        if (!terms.Observers.IsEmpty)
            yield return new Term("observers", "observers", string.Join(", ", terms.Observers.Select(observer => observer.Replica)));
        if (terms.Validators.Length is 0 or > Committee.MaxSize || !ProtocolRules.Names.Contains(terms.Protocol, StringComparer.Ordinal))
            yield break;
        var committee = Committee.Of(terms.Protocol, terms.Validators.Length);
        yield return new Term("quorum", "quorum", $"{committee.Quorum} of {committee.Size}, so {committee.MaxFaulty} may be faulty");
    }

    private static IEnumerable<Term> ReplicaTermsOf(JsonObject validator)
    {
        var replica = new ReplicaId(validator["index"]!.GetValue<int>());
        return InOrder(validator.Where(entry => entry.Key != "index").SelectMany(entry => Flatten($"validators.{entry.Key}", entry.Value)))
            .Select(term => term with { Name = $"{replica} {term.Name}", Replica = replica });
    }

    private static IEnumerable<Term> Flatten(string path, JsonNode? node) => node switch
    {
        JsonObject fields => fields.SelectMany(entry => Flatten($"{path}.{entry.Key}", entry.Value)),
        // The authorities are a set. In other lists, the position matters.
        JsonArray keys when path == "clients.authorities" => keys.SelectMany(key => Flatten(path, key)),
        JsonArray items => items.SelectMany((item, i) => Flatten(path, item).Select(term => term with { Name = $"{term.Name} {i}" })),
        _ => [new Term(path, Array.Find(Known, known => known.Path == path).Name ?? Shown(path), ValueOf(node))],
    };

    private static string ValueOf(JsonNode? node) =>
        Shown(node?.GetValueKind() == JsonValueKind.String ? node.GetValue<string>() : node?.ToJsonString() ?? "null");

    // A key without a name comes last.
    private static IEnumerable<Term> InOrder(IEnumerable<Term> terms) =>
        terms.OrderBy(term => (uint)Array.FindIndex(Known, known => known.Path == term.Key));
}

/// <summary>One of the <see cref="PlainTerms"/>.</summary>
/// <param name="Key">The JSON path without list positions, such as <c>validators.host</c>.</param>
/// <param name="Name">The name for people, such as <c>r2 host</c>. Only authorities share a name.</param>
/// <param name="Value">The value, safe for a terminal.</param>
internal sealed record Term(string Key, string Name, string Value)
{
    /// <summary>The replica that the term describes; null for a term of the chain.</summary>
    public ReplicaId? Replica { get; init; }
}

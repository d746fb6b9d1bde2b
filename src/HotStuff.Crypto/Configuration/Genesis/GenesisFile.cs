using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Versioned JSON format of the genesis file, which epoch files extend. Missing and unknown keys are errors.</summary>
internal static class GenesisFile
{
    /// <summary>Value of <c>clients</c> that admits any signing key. Without the entry, commands are unsigned.</summary>
    internal const string OpenToClients = "open";

    /// <summary>Value of <c>checkpoints</c>. Without the entry, snapshots are <see cref="Whole"/>.</summary>
    internal const string Pages = "pages";

    internal const string Whole = "whole";

    /// <summary>
    /// Value of <c>blocks</c>, the block format version. Without the entry, the version is 2, or 1 if clients do not sign.
    /// </summary>
    internal const int BlockVersion = 3;

    /// <summary>The key that holds the founders' member files. Only <c>hotstuff member check</c> reads them.</summary>
    internal const string Members = "members";

    /// <summary>The key of the rules' version. A genesis file omits it for version 1.</summary>
    internal const string StateMachineVersion = "stateMachineVersion";

    private const string Addresses = "addresses";
    private const int MaxAddresses = 4 * Committee.MaxSize;

    // A key ceremony hashes this text, so its line ends must not be those of the operating system.
    private static readonly JsonSerializerOptions Indented =
        new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static byte[] Encode(Genesis genesis)
    {
        var json = Encode(genesis.Terms);
        if (genesis.Founders.Count > 0)
            json[Members] = new JsonArray([.. genesis.Founders.Select(founder => JsonNode.Parse(founder.Json))]);
        if (!genesis.Moves.IsEmpty)
            json[Addresses] = Texts(genesis.Moves.Entries);
        if (!genesis.Handovers.IsEmpty)
            json[HandoverList.Key] = HandoverList.Encode(genesis.Handovers);
        return ToBytes(json);
    }

    /// <summary>Encodes the terms of any epoch. Digests depend on the order of the JSON keys.</summary>
    public static JsonObject Encode(EpochTerms terms)
    {
        var isLater = terms.Epoch != Epoch.Genesis;
        var json = new JsonObject { ["version"] = Genesis.FileVersion, ["chain"] = terms.Chain };
        if (isLater)
        {
            json["chainId"] = terms.ChainId.Hash.ToString();
            json["epoch"] = terms.Epoch.Number;
        }

        json["protocol"] = terms.Protocol;
        json["leaders"] = terms.Leaders;
        json["signatures"] = terms.Signatures;
        json["limits"] = Encode(terms.Limits);
        AddChoices(json, terms.Limits);
        if (isLater || terms.StateMachineVersion > 1)
            json[StateMachineVersion] = terms.StateMachineVersion;
        if (isLater)
            json["nextReplica"] = terms.NextReplica;

        json["validators"] = new JsonArray([.. terms.Validators.Select(Encode)]);
        // Omitted if empty, so that other epochs keep their digests. Binaries that do not know the key reject the epoch.
        if (!terms.Observers.IsEmpty)
            json["observers"] = new JsonArray([.. terms.Observers.Select(Encode)]);
        if (!terms.Commitments.IsEmpty)
            json["commitments"] = Texts(terms.Commitments);
        if (terms.Salvage is { } salvage)
            json["salvage"] = Convert.ToHexStringLower(salvage.Encode());
        if (isLater && terms.Limits.History > 0)
            json["history"] = terms.Limits.History;
        if (isLater && terms.Limits.HistoryId != default)
            json["historyId"] = terms.Limits.HistoryId.ToString();
        if (isLater && !terms.Limits.Revoked.All.IsEmpty)
            json["revoked"] = new JsonArray([.. terms.Limits.Revoked.All.Select(EpochFile.EncodeRevocation)]);
        if (!terms.MemberFiles.IsEmpty)
            json["memberFiles"] = new JsonArray([.. terms.MemberFiles.Select(file => JsonNode.Parse(file.Json))]);
        if (!terms.Vouched.IsEmpty)
            json["vouched"] = Texts(terms.Vouched);
        return json;
    }

    public static Genesis Decode(string file, ReadOnlyMemory<byte> content)
    {
        var fields = JsonFields.Parse(file, content, FileKind.Genesis);
        var terms = DecodeTerms(fields, Committee.MaxSize - 1);
        var members = fields.Has(Members) ? fields.Objects(Members, 1, Committee.MaxSize) : [];
        if (members.Count > 0 && terms.Validators.All(validator => validator.ShareKey.Length == 0))
            throw new ConfigurationProblemException($"{file}: the key ceremony is unfinished; hotstuff member check continues it");
        var handovers = fields.Has(HandoverList.Key) ? HandoverList.Decode(fields) : [];
        var moves = ReplicaMoves.Parse($"{file}: {Addresses}", fields.Has(Addresses) ? fields.Texts(Addresses, MaxAddresses) : []);
        fields.NoOthers();
        return new Genesis(file, terms) { Founders = [.. members.Select(UnverifiedMember.Decode)] }.Trusting(handovers).With(moves);
    }

    /// <summary>Decodes the JSON keys that all epochs have, without validating the values.</summary>
    public static EpochTerms DecodeTerms(JsonFields fields, int maxReplica)
    {
        fields.Integer("version", Genesis.FileVersion, Genesis.FileVersion);
        var terms = new EpochTerms(
            fields.Text("chain"),
            fields.Text("protocol"),
            fields.Text("leaders"),
            fields.Text("signatures"),
            DecodeLimits(fields),
            [.. fields.Objects("validators", 1, Committee.MaxSize).Select(validator => DecodeValidator(validator, maxReplica))],
            [])
        {
            StateMachineVersion = DecodeVersion(fields),
        };
        return SignatureSuites.Names.Contains(terms.Signatures) && SignatureSuites.Get(terms.Signatures).HasCommitments
            ? terms with { Commitments = [.. fields.Texts("commitments", Committee.MaxSize)] }
            : terms;
    }

    public static int DecodeVersion(JsonFields fields) =>
        fields.Has(StateMachineVersion) ? fields.Integer(StateMachineVersion, 1, int.MaxValue) : 1;

    public static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);

    public static IEnumerable<(string Key, int Port)> PortKeys(ReplicaPorts ports) =>
    [
        ("consensusPort", ports.Consensus), ("clientPort", ports.Client), ("opsPort", ports.Ops), ("httpPort", ports.Http),
        ("commandPort", ports.Command),
    ];

    internal static byte[] ToBytes(JsonObject json) => System.Text.Encoding.UTF8.GetBytes(json.ToJsonString(Indented) + "\n");

    internal static JsonObject Encode(ProtocolLimits limits)
    {
        var json = new JsonObject
        {
            ["maxBlockCommands"] = limits.MaxBlockCommands,
            ["maxBlockBytes"] = limits.MaxBlockBytes,
            ["maxCommandBytes"] = limits.MaxCommandBytes,
            ["clientWindow"] = limits.ClientWindow,
            ["maxSessions"] = limits.MaxSessions,
            ["snapshotBlocks"] = limits.SnapshotBlocks,
            ["snapshotBytes"] = limits.SnapshotBytes,
        };
        if (limits.MaxResultBytes is { } results)
            json["maxResultBytes"] = results;
        if (limits.StorageQuota is { } quota)
            json["storageQuota"] = quota;
        if (limits.ResponseQuota is { } responses)
            json["responseQuota"] = responses;
        if (limits.HistoryQuota is { } history)
            json["historyQuota"] = history;
        return json;
    }

    /// <summary>
    /// Adds <c>blocks</c>, <c>checkpoints</c>, <c>typedFormat</c> and <c>clients</c> only if the chain uses them, because the digests
    /// of an older chain's epochs must not change.
    /// </summary>
    internal static void AddChoices(JsonObject json, ProtocolLimits limits)
    {
        if (limits.BatchDigests)
            json["blocks"] = BlockVersion;
        if (limits.PagedCheckpoints)
            json["checkpoints"] = Pages;
        if (limits.TypedFormat > 1)
            json["typedFormat"] = limits.TypedFormat;
        if (limits.StateMachine is { } machine)
            json["stateMachine"] = machine;
        if (limits.Authorities is { } authorities)
            json["clients"] = new JsonObject { ["authorities"] = Texts(authorities.Keys) };
        else if (limits.SignedCommands)
            json["clients"] = OpenToClients;
        if (!limits.Owners.IsEmpty)
            json[OwnersFormat.Key] = OwnersFormat.Encode(limits.Owners);
    }

    private static ProtocolLimits WithClients(ProtocolLimits limits, JsonFields fields)
    {
        if (fields.HasObject("clients"))
            return limits with { Authorities = DecodeAuthorities(fields.Object("clients")) };
        return fields.OptionalText("clients") switch
        {
            null => limits with { SignedCommands = false },
            OpenToClients => limits,
            { } other => throw fields.Problem(
                "clients",
                $"\"{GivenText.Shown(other)}\"",
                $"{OpenToClients}, an object with authorities, or no such key where clients do not sign"),
        };
    }

    private static ClientAuthorities DecodeAuthorities(JsonFields fields)
    {
        var keys = fields.Texts("authorities", ClientAuthorities.MaxKeys);
        fields.NoOthers();
        if (keys.Count == 0)
            throw fields.Problem("authorities", "an empty list", $"1 to {ClientAuthorities.MaxKeys} Ed25519 public keys");
        if (keys.FirstOrDefault(key => !Ed25519PublicKeys.IsKey(key)) is { } wrong)
            throw fields.Problem("authorities", $"\"{GivenText.Shown(wrong)}\"", $"Ed25519 public keys, {Ed25519PublicKeys.Allowed}");
        return new ClientAuthorities(keys);
    }

    internal static void AddAddress(JsonObject json, ReplicaAddress address)
    {
        json["host"] = address.Host;
        foreach (var (key, port) in PortKeys(address.Ports))
            json[key] = port;
    }

    internal static ReplicaAddress DecodeAddress(JsonFields fields)
    {
        var host = fields.Text("host");
        var ports = new ReplicaPorts(
            Consensus: Port("consensusPort"), Client: Port("clientPort"), Ops: Port("opsPort"), Http: Port("httpPort"),
            Command: Port("commandPort"));
        return new ReplicaAddress(host, ports);

        int Port(string key) => fields.Integer(key, 1, 65535);
    }

    /// <summary>Decodes the keys <c>limits</c>, <c>blocks</c>, <c>checkpoints</c>, <c>typedFormat</c> and <c>clients</c>.</summary>
    internal static ProtocolLimits DecodeLimits(JsonFields terms)
    {
        var fields = terms.Object("limits");
        var limits = new ProtocolLimits
        {
            MaxBlockCommands = Limit("maxBlockCommands"),
            MaxBlockBytes = Limit("maxBlockBytes"),
            MaxCommandBytes = Limit("maxCommandBytes"),
            ClientWindow = Limit("clientWindow"),
            MaxSessions = Limit("maxSessions"),
            SnapshotBlocks = Limit("snapshotBlocks"),
            SnapshotBytes = Limit("snapshotBytes"),
            MaxResultBytes = fields.Has("maxResultBytes") ? Limit("maxResultBytes") : null,
            StorageQuota = fields.Has("storageQuota") ? fields.Long("storageQuota", ProtocolLimits.MinStorageQuota) : null,
            ResponseQuota = fields.Has("responseQuota") ? fields.Long("responseQuota", ProtocolLimits.MinStorageQuota) : null,
            HistoryQuota = fields.Has("historyQuota") ? fields.Long("historyQuota", ProtocolLimits.MinHistoryQuota) : null,
            BatchDigests = terms.Has("blocks") && terms.Integer("blocks", BlockVersion, BlockVersion) == BlockVersion,
            TypedFormat = terms.Has("typedFormat") ? terms.Integer("typedFormat", 2, ProtocolLimits.LatestTypedFormat) : 1,
            StateMachine = terms.OptionalText("stateMachine"),
            Owners = OwnersFormat.Decode(terms),
            PagedCheckpoints = terms.OptionalText("checkpoints") switch
            {
                null => false,
                Pages => true,
                var other => throw terms.Problem(
                    "checkpoints", $"\"{GivenText.Shown(other)}\"", $"{Pages}, or no such key for full snapshots"),
            },
        };
        fields.NoOthers();
        return WithClients(limits, terms);

        // GenesisRules checks the range.
        int Limit(string key) => fields.Integer(key, ProtocolLimits.Ranges[key]);
    }

    internal static JsonNode Encode(Validator validator)
    {
        var json = new JsonObject
        {
            ["index"] = validator.Replica.Index,
            ["identityKey"] = validator.IdentityKey,
            ["shareKey"] = validator.ShareKey,
        };
        AddAddress(json, validator.Address);
        return json;
    }

    internal static Validator DecodeValidator(JsonFields fields, int maxReplica)
    {
        var index = fields.Integer("index", 0, maxReplica);
        var identityKey = fields.Text("identityKey");
        var shareKey = fields.Text("shareKey");
        var address = DecodeAddress(fields);
        fields.NoOthers();
        return new Validator(new ReplicaId(index), identityKey, shareKey, address);
    }
}

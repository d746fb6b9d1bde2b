using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Versioned JSON format of the genesis file. Missing and unknown keys are errors.</summary>
internal static class GenesisFile
{
    /// <summary>Value of <c>clients</c> that admits any signing key. Without the entry, commands are unsigned.</summary>
    internal const string OpenToClients = "open";

    private static readonly JsonSerializerOptions Indented =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static byte[] Encode(Genesis genesis)
    {
        var json = new JsonObject
        {
            ["version"] = Genesis.FileVersion,
            ["chain"] = genesis.Chain,
            ["protocol"] = genesis.Protocol,
            ["leaders"] = genesis.Leaders,
            ["signatures"] = genesis.Signatures,
            ["limits"] = Encode(genesis.Limits),
        };
        AddClients(json, genesis.Limits);
        json["validators"] = new JsonArray(genesis.Validators.Select(Encode).ToArray());
        if (SignatureSuites.Get(genesis.Signatures).HasCommitments)
            json["commitments"] = new JsonArray(genesis.Commitments.Select(commitment => (JsonNode)commitment).ToArray());
        return ToBytes(json);
    }

    public static Genesis Decode(string file, ReadOnlyMemory<byte> content)
    {
        var fields = JsonFields.Parse(file, content);
        fields.Integer("version", Genesis.FileVersion, Genesis.FileVersion);
        var chain = fields.Text("chain");
        var protocol = fields.Text("protocol");
        var leaders = fields.Text("leaders");
        var signatures = fields.Text("signatures");
        var limits = WithClients(DecodeLimits(fields.Object("limits")), fields);
        var validators = fields.Objects("validators", 1, Committee.MaxSize).Select(fields => DecodeValidator(fields)).ToArray();
        var commitments = SignatureSuites.Names.Contains(signatures) && SignatureSuites.Get(signatures).HasCommitments
            ? fields.Texts("commitments", Committee.MaxSize)
            : [];
        fields.NoOthers();
        return Genesis.Create(file, chain, protocol, leaders, signatures, limits, validators, commitments);
    }

    public static IEnumerable<(string Key, int Port)> PortKeys(ReplicaPorts ports) =>
    [
        ("consensusPort", ports.Consensus), ("clientPort", ports.Client), ("opsPort", ports.Ops), ("httpPort", ports.Http),
        ("commandPort", ports.Command),
    ];

    internal static byte[] ToBytes(JsonObject json) => System.Text.Encoding.UTF8.GetBytes(json.ToJsonString(Indented) + "\n");

    internal static JsonObject Encode(ProtocolLimits limits) => new()
    {
        ["maxBlockCommands"] = limits.MaxBlockCommands,
        ["maxBlockBytes"] = limits.MaxBlockBytes,
        ["maxCommandBytes"] = limits.MaxCommandBytes,
        ["clientWindow"] = limits.ClientWindow,
        ["maxSessions"] = limits.MaxSessions,
        ["snapshotBlocks"] = limits.SnapshotBlocks,
        ["snapshotBytes"] = limits.SnapshotBytes,
    };

    internal static void AddClients(JsonObject json, ProtocolLimits limits)
    {
        if (limits.Authorities is { } authorities)
            json["clients"] = new JsonObject { ["authorities"] = new JsonArray([.. authorities.Keys.Select(key => (JsonNode)key)]) };
        else if (limits.SignedCommands)
            json["clients"] = OpenToClients;
    }

    internal static ProtocolLimits WithClients(ProtocolLimits limits, JsonFields fields)
    {
        if (fields.HasObject("clients"))
            return limits with { SignedCommands = true, Authorities = DecodeAuthorities(fields.Object("clients")) };
        return fields.OptionalText("clients") switch
        {
            null => limits,
            OpenToClients => limits with { SignedCommands = true },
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
        var consensus = Port("consensusPort");
        var client = Port("clientPort");
        var ops = Port("opsPort");
        var http = Port("httpPort");
        var command = Port("commandPort");
        return new ReplicaAddress(host, new ReplicaPorts(ops, consensus, client, http, command));

        int Port(string key) => fields.Integer(key, 1, 65535);
    }

    internal static ProtocolLimits DecodeLimits(JsonFields fields)
    {
        var limits = new ProtocolLimits
        {
            MaxBlockCommands = Limit("maxBlockCommands"),
            MaxBlockBytes = Limit("maxBlockBytes"),
            MaxCommandBytes = Limit("maxCommandBytes"),
            ClientWindow = Limit("clientWindow"),
            MaxSessions = Limit("maxSessions"),
            SnapshotBlocks = Limit("snapshotBlocks"),
            SnapshotBytes = Limit("snapshotBytes"),
        };
        fields.NoOthers();
        return limits;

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

    internal static Validator DecodeValidator(JsonFields fields, int maxReplica = Committee.MaxSize - 1)
    {
        var index = fields.Integer("index", 0, maxReplica);
        var identityKey = fields.Text("identityKey");
        var shareKey = fields.Text("shareKey");
        var address = DecodeAddress(fields);
        fields.NoOthers();
        return new Validator(new ReplicaId(index), identityKey, shareKey, address);
    }
}

using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>Common format of proof files: versioned JSON without missing or unknown keys, with bytes in hexadecimal.</summary>
internal static class ProofFile
{
    public const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>Maximum items per list. The file size bounds them too.</summary>
    public const int MaxItems = 1024 * 1024;

    private const int Version = 1;
    private const int SignatureSize = 64;

    public static JsonObject Begin(string proves, ChainId chain, Epoch epoch, Height height) => new()
    {
        ["version"] = Version,
        ["proves"] = proves,
        ["chainId"] = chain.Hash.ToString(),
        ["epoch"] = epoch.Number,
        ["height"] = height.Number,
    };

    public static (ChainId Chain, Epoch Epoch, Height Height) ReadBegin(JsonFields fields, string proves)
    {
        fields.Integer("version", Version, Version);
        if (fields.Text("proves") is var given && given != proves)
            throw fields.Problem("proves", $"\"{GivenText.Shown(given)}\"", proves);
        var chain = new ChainId(new Digest(fields.Bytes("chainId", Digest.Size)));
        return (chain, new Epoch(fields.Long("epoch", 0)), new Height(fields.Long("height", 0)));
    }

    /// <summary>Returns the kind of proof that a file declares; throws if it declares none.</summary>
    public static string WhatIn(string file, ReadOnlyMemory<byte> content) => Parse(file, content).Text("proves");

    /// <summary>Also accepts a web API's response with a receipt. Nobody has signed the rest of that response.</summary>
    public static JsonFields Parse(string file, ReadOnlyMemory<byte> content) =>
        JsonFields.Parse(file, content, FileKind.Proof) is var all && Array.Find(["receipt", "Receipt"], all.HasObject) is { } key
            ? all.Object(key)
            : all;

    public static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexStringLower(bytes.Span);

    public static JsonArray Digests(IEnumerable<Digest> digests) => new([.. digests.Select(digest => (JsonNode)digest.ToString())]);

    /// <summary>Completes the file. Handovers come last, since they are not for human readers.</summary>
    public static JsonObject End(JsonObject json, IEnumerable<Handover> handovers)
    {
        json[HandoverList.Key] = HandoverList.Encode(handovers);
        return json;
    }

    public static JsonObject Signed(ReplicaId replica, Signature signature) => new()
    {
        ["replica"] = replica.Index,
        ["signature"] = Hex(signature.Bytes),
    };

    public static (ReplicaId Replica, Signature Signature) ReadSigned(JsonFields fields) =>
        (new ReplicaId(fields.Integer("replica", 0, int.MaxValue)), new Signature(fields.Bytes("signature", SignatureSize)));
}

using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>The file of a <see cref="StateProof"/> (docs/cryptography.md, "Proofs of values").</summary>
internal static class StateProofFile
{
    public const string Proves = "value";

    // The neighbours of an absent key.
    private const int MaxEntries = 2;

    // Depth of the largest possible tree.
    private const int MaxPath = 31;

    public static byte[] Encode(StateProofContent proof)
    {
        var json = ProofFile.Begin(Proves, proof.Chain, proof.Epoch, proof.Height);
        json["block"] = proof.Block.Hash.ToString();
        json["count"] = proof.Count;
        json["key"] = ProofFile.Hex(proof.Key);
        json["entries"] = new JsonArray([.. proof.Entries.Select(Encode)]);
        json["signatures"] = new JsonArray(
            [.. proof.Signatures.Select(signed => (JsonNode)ProofFile.Signed(signed.Replica, signed.Signature))]);
        ProofFile.AddHandovers(json, proof.Handovers);
        return GenesisFile.ToBytes(json);
    }

    /// <exception cref="ConfigurationProblemException">It is not a state proof.</exception>
    public static StateProofContent Decode(string file, ReadOnlyMemory<byte> content)
    {
        var fields = JsonFields.Parse(file, content);
        var (chain, epoch, height) = ProofFile.ReadBegin(fields, Proves);
        var proof = new StateProofContent
        {
            Chain = chain,
            Epoch = epoch,
            Height = height,
            Block = new BlockId(new Digest(fields.Bytes("block", Digest.Size))),
            Count = fields.Integer("count", 0, int.MaxValue),
            Key = fields.Bytes("key"),
            Entries = [.. fields.Objects("entries", 0, MaxEntries).Select(Decode)],
            Signatures = [.. fields.Objects("signatures", 0, Committee.MaxSize).Select(DecodeSigned)],
            Handovers = ProofFile.Handovers(fields),
        };
        fields.NoOthers();
        return proof;
    }

    private static JsonNode Encode(EntryProof entry)
    {
        var json = new JsonObject { ["position"] = entry.Position, ["key"] = ProofFile.Hex(entry.Key) };
        if (entry.Value is { } value)
            json["value"] = ProofFile.Hex(value);
        else
            json["valueDigest"] = entry.ValueDigest.ToString();
        json["path"] = ProofFile.Digests(entry.Path);
        return json;
    }

    private static EntryProof Decode(JsonFields fields)
    {
        var position = fields.Integer("position", 0, int.MaxValue);
        var key = fields.Bytes("key");
        var value = fields.OptionalText("value") is null ? default(ReadOnlyMemory<byte>?) : fields.Bytes("value");
        var digest = value is { } shown ? Digest.Of(shown.Span) : new Digest(fields.Bytes("valueDigest", Digest.Size));
        var path = fields.Digests("path", MaxPath);
        fields.NoOthers();
        return new EntryProof(position, key, value, digest, [.. path]);
    }

    private static (ReplicaId Replica, Signature Signature) DecodeSigned(JsonFields fields)
    {
        var signed = ProofFile.ReadSigned(fields);
        fields.NoOthers();
        return signed;
    }
}

using System.Text.Json.Nodes;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// Signatures of f+1 replicas that prove a key's value or absence at a checkpoint, verifiable offline with the genesis file. The content is
/// untrusted, so only <see cref="Verify"/> exposes it.
/// </summary>
public sealed class StateProof
{
    internal StateProof(StateProofContent content) => Content = content;

    internal StateProofContent Content { get; }

    /// <summary>Reads a file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or not a state proof.</exception>
    public static StateProof Load(string path) => new(StateProofFile.Decode(path, ConfigurationFile.Read(path, ProofFile.MaxBytes)));

    /// <summary>Parses a file's content.</summary>
    /// <exception cref="ConfigurationProblemException">The content is not a state proof.</exception>
    public static StateProof Read(ReadOnlyMemory<byte> json) => new(StateProofFile.Decode("the proof", json));

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, ToJson());

    /// <summary>Returns the file's content.</summary>
    public byte[] ToJson() => StateProofFile.Encode(Content);

    /// <summary>
    /// Returns the proof for a verifier that knows an epoch, from its genesis file or its remembered epochs. It leaves out the
    /// certificates of the epochs before, so its size does not grow with the age of the chain.
    /// </summary>
    public StateProof Since(Epoch known) => new(Content with { Handovers = [.. Content.Handovers.Where(one => one.End.Epoch >= known)] });

    /// <summary>Verifies the entries and all signatures, starting from the genesis file.</summary>
    /// <returns>The verified value and an empty <paramref name="problem"/>, or null and a one-line reason.</returns>
    public ProvenValue? Verify(Genesis genesis, out string problem)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        if (ProofChecks.FindEpochs(genesis, Content.Chain, Content.Epoch, Content.Handovers, out problem) is not { } epochs
            || Content.FindStatement(out problem) is not { } statement)
        {
            return null;
        }

        problem = ProofChecks.SignersProblem(
            epochs,
            (Content.Epoch, Content.Height),
            [.. Content.Signatures.Select(signed => (signed.Replica, statement, signed.Signature))],
            "value, key, height, block, number of entries or epoch");
        return problem.Length == 0 ? new ProvenValue(this) : null;
    }
}

/// <summary>
/// A key's value at a checkpoint, signed by f+1 replicas. Only the client and <see cref="StateProof.Verify"/> create one.
/// </summary>
public sealed class ProvenValue
{
    internal ProvenValue(StateProof proof) => Proof = proof;

    /// <summary>The proof for third parties.</summary>
    public StateProof Proof { get; }

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key => Proof.Content.Key;

    /// <summary>The value; null when the key had none.</summary>
    public ReadOnlyMemory<byte>? Value => Proof.Content.Value;

    /// <summary>The height of the checkpoint: later commands may have changed the value.</summary>
    public Height Height => Proof.Content.Height;

    /// <summary>The signers' epoch.</summary>
    public Epoch Epoch => Proof.Content.Epoch;

    /// <summary>At least f+1 signers, in ascending order.</summary>
    public IReadOnlyList<ReplicaId> Signers => [.. Proof.Content.Signatures.Select(signed => signed.Replica).Order()];
}

/// <summary>The file of a <see cref="StateProof"/> (docs/internals/cryptography.md, "Proofs of values").</summary>
internal static class StateProofFile
{
    public const string Proves = "value";

    // An absent key needs its two neighbours.
    private const int MaxEntries = 2;

    // Depth of the largest possible tree.
    private const int MaxPath = 31;

    public static byte[] Encode(StateProofContent proof)
    {
        var json = ProofFile.Begin(Proves, proof.Chain, proof.Epoch, proof.Height);
        json["block"] = proof.Block.Hash.ToString();
        if (!proof.IsValueSigned)
            json["count"] = proof.Count;
        json["key"] = ProofFile.Hex(proof.Key);
        if (!proof.IsValueSigned)
            json["entries"] = new JsonArray([.. proof.Entries.Select(Encode)]);
        else if (proof.SignedValue is { } value)
            json["value"] = ProofFile.Hex(value);
        json["signatures"] = new JsonArray(
            [.. proof.Signatures.Select(signed => (JsonNode)ProofFile.Signed(signed.Replica, signed.Signature))]);
        return GenesisFile.ToBytes(ProofFile.End(json, proof.Handovers));
    }

    /// <exception cref="ConfigurationProblemException">It is not a state proof.</exception>
    public static StateProofContent Decode(string file, ReadOnlyMemory<byte> content)
    {
        var fields = JsonFields.Parse(file, content, FileKind.Proof);
        var (chain, epoch, height) = ProofFile.ReadBegin(fields, Proves);
        var hasTree = fields.Has("entries");
        var proof = new StateProofContent
        {
            Chain = chain,
            Epoch = epoch,
            Height = height,
            Block = new BlockId(new Digest(fields.Bytes("block", Digest.Size))),
            Count = hasTree ? fields.Integer("count", 0, int.MaxValue) : 0,
            Key = fields.Bytes("key"),
            Entries = hasTree ? [.. fields.Objects("entries", 0, MaxEntries).Select(Decode)] : [],
            IsValueSigned = !hasTree,
            SignedValue = hasTree || !fields.Has("value") ? default(ReadOnlyMemory<byte>?) : fields.Bytes("value"),
            Signatures = [.. fields.Objects("signatures", 0, Committee.MaxSize).Select(DecodeSigned)],
            Handovers = HandoverList.Decode(fields),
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

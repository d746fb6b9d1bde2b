using HotStuff.Crypto;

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
    /// <exception cref="ConfigurationProblemException">It is not a state proof.</exception>
    public static StateProof Read(ReadOnlyMemory<byte> json) => new(StateProofFile.Decode("the proof", json));

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, ToJson());

    /// <summary>Returns the file's content.</summary>
    public byte[] ToJson() => StateProofFile.Encode(Content);

    /// <summary>Verifies the entries and all signatures, starting from the genesis file.</summary>
    /// <returns>The proven value and an empty <paramref name="problem"/>, or null and a one-line reason.</returns>
    public ProvenValue? Verify(Genesis genesis, out string problem)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        if (ProofEpochs.Lead(genesis, Content.Chain, Content.Epoch, Content.Handovers, out problem) is not { } epoch
            || Content.FindRoot(out problem) is not { } root)
        {
            return null;
        }

        var statement = Content.StatementOf(root);
        problem = ProofSigners.Problem(
            epoch,
            [.. Content.Signatures.Select(signed => (signed.Replica, statement, signed.Signature))],
            "value, key, height, block, number of entries or epoch");
        return problem.Length == 0 ? new ProvenValue(this) : null;
    }
}

using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>
/// Signatures of f+1 replicas over a command, its height and its result, verifiable offline with the genesis file. The content is
/// untrusted, so only <see cref="Verify"/> exposes it.
/// </summary>
public sealed class Receipt
{
    internal Receipt(ReceiptContent content) => Content = content;

    internal ReceiptContent Content { get; }

    /// <summary>Reads a file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or not a receipt.</exception>
    public static Receipt Load(string path) => new(ReceiptFile.Decode(path, ConfigurationFile.Read(path, ProofFile.MaxBytes)));

    /// <summary>Parses JSON from a file or the HTTP gateway.</summary>
    /// <exception cref="ConfigurationProblemException">It is not a receipt.</exception>
    public static Receipt Read(ReadOnlyMemory<byte> json) => new(ReceiptFile.Decode("the receipt", json));

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, ToJson());

    /// <summary>Returns the file's content.</summary>
    public byte[] ToJson() => ReceiptFile.Encode(Content);

    /// <summary>Verifies all signatures, starting from the genesis file.</summary>
    /// <returns>The proven command and an empty <paramref name="problem"/>, or null and a one-line reason.</returns>
    public ProvenCommand? Verify(Genesis genesis, out string problem)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        if (ProofEpochs.Lead(genesis, Content.Chain, Content.Epoch, Content.Handovers, out problem) is not { } epoch)
            return null;
        if (!genesis.Limits.SignedCommands)
        {
            problem = "the chain's clients do not sign their commands, so its replicas give no receipts";
            return null;
        }

        problem = ProofSigners.Problem(
            epoch,
            [.. Content.Signatures.Select(signature => (signature.Replica, Content.StatementOf(signature), signature.Signature))],
            "command, result, height, client, number or epoch");
        return problem.Length == 0 ? new ProvenCommand(this) : null;
    }
}

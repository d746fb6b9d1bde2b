using HotStuff.Consensus;

namespace HotStuff.Signatures;

/// <summary>Code that verifies Ed25519 signatures. All implementations accept the same signatures, and are thread-safe.</summary>
internal abstract class Ed25519Implementation
{
    public const string Variable = "HOTSTUFF_ED25519_VERIFIER";

    private static readonly Lazy<Ed25519Implementation> OfProcess = new(() => Named(Environment.GetEnvironmentVariable(Variable)));

    /// <summary>One choice for the whole process, so that no client, signer or tool in it is overlooked.</summary>
    /// <exception cref="ConfigurationProblemException">The variable is invalid. Reading a genesis file is the first use.</exception>
    public static Ed25519Implementation Chosen => OfProcess.Value;

    public static Ed25519Implementation Named(string? name) => name switch
    {
        null or "" or "libsodium" => new LibsodiumEd25519(),
        "builtin" => new BuiltInEd25519(),
        _ => throw new ConfigurationProblemException($"{Variable} is '{GivenText.Shown(name)}'; allowed: builtin, libsodium"),
    };

    /// <summary>Takes a 32-byte key that will be used often. With an invalid key, every verification fails.</summary>
    public abstract IVerifyingKey Import(ReadOnlySpan<byte> key);

    /// <summary>Verifies signatures over one message, with keys from <see cref="Import"/>. A signer without a key fails.</summary>
    public abstract bool[] VerifyEach(
        ReadOnlySpan<byte> message, IReadOnlyList<SignatureShare> shares, Func<ReplicaId, IVerifyingKey?> keyOf);
}

/// <summary>An Ed25519 public key.</summary>
internal interface IVerifyingKey
{
    /// <summary>Both inputs may be arbitrary bytes.</summary>
    bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);
}

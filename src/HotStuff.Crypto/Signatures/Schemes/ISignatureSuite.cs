using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Generates, validates and imports the keys of a quorum signature scheme. Stateless.</summary>
internal interface ISignatureSuite
{
    /// <summary>Name in the genesis file and options, such as <c>ed25519</c>.</summary>
    string Name { get; }

    /// <summary>Format of public share keys, for error messages.</summary>
    string ShareKeyForm { get; }

    /// <summary>Whether the genesis file includes group commitments.</summary>
    bool HasCommitments { get; }

    /// <summary>Whether the text is a public share key.</summary>
    bool IsShareKey(string key);

    /// <summary>Describes why the commitments do not match the share keys; null if they do.</summary>
    /// <remarks>Keys are in validator order and have passed <see cref="IsShareKey"/>. Commitments are lower-case hex.</remarks>
    string? CommitmentProblem(int quorum, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments);

    /// <summary>Generates a group's keys. <paramref name="random"/> returns the requested number of random bytes.</summary>
    QuorumKeys GenerateKeys(int replicas, int quorum, Func<int, byte[]> random);

    /// <summary>Imports a 32-byte private share key; null if invalid. The caller wipes the bytes.</summary>
    IShareSigner? ImportShare(ReadOnlySpan<byte> secret);

    /// <summary>
    /// Creates the scheme from validated public keys in validator order, with an optional cache of shares that are known to be valid.
    /// </summary>
    IQuorumScheme CreateScheme(
        Committee committee, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments, ShareCache? known = null);
}

/// <summary>The keys of a new group.</summary>
/// <param name="Secrets">Each replica's private share key, 32 bytes.</param>
/// <param name="ShareKeys">The public keys, in lower-case hex.</param>
/// <param name="Commitments">Group commitments, if the scheme has any.</param>
internal sealed record QuorumKeys(IReadOnlyList<byte[]> Secrets, IReadOnlyList<string> ShareKeys, IReadOnlyList<string> Commitments);

/// <summary>Signs certificate shares. Thread-safe; disposing wipes the key.</summary>
internal interface IShareSigner : IDisposable
{
    /// <summary>The public key, in lower-case hex.</summary>
    string ShareKey { get; }

    /// <summary>Signs deterministically.</summary>
    Signature Sign(ReadOnlySpan<byte> statement);
}

/// <summary>Registry of signature suites. Add new ones here.</summary>
internal static class SignatureSuites
{
    private static readonly ISignatureSuite[] All = [new Ed25519Suite(), new BlsThresholdSuite(), new BlsMultiSuite()];

    /// <summary>All suite names.</summary>
    public static IReadOnlyCollection<string> Names { get; } = [.. All.Select(suite => suite.Name)];

    /// <summary>Returns the suite with the given name.</summary>
    /// <exception cref="ConfigurationProblemException">No suite has that name.</exception>
    public static ISignatureSuite Get(string name) =>
        All.FirstOrDefault(suite => suite.Name == name)
        ?? throw new ConfigurationProblemException($"signatures is \"{GivenText.Shown(name)}\"; allowed: {string.Join(", ", Names)}");
}

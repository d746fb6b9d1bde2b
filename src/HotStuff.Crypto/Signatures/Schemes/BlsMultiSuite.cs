using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// BLS12-381 multi-signatures: a signer bitmap and 48 bytes. Replicas generate their keys without a dealer. Share keys include a proof of
/// possession, which prevents rogue-key attacks.
/// </summary>
internal sealed class BlsMultiSuite : ISignatureSuite
{
    private const int ShareKeySize = BlsPublicKey.Size + BlsSignature.CompressedSize;

    public string Name => BlsMultiScheme.SchemeName;

    public string ShareKeyForm =>
        $"a point of G2 and the proof of possession of its secret, together {2 * ShareKeySize} hexadecimal digits";

    public bool HasCommitments => false;

    public bool IsShareKey(string key) =>
        Hexadecimal.TryRead(key, ShareKeySize) is { } bytes
        && BlsPublicKey.TryRead(bytes.AsSpan(0, BlsPublicKey.Size)) is { } point
        && point.VerifyPossession(bytes.AsSpan(BlsPublicKey.Size));

    public string? CommitmentProblem(int quorum, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments) =>
        commitments.Count == 0 ? null : $"{commitments.Count}; {Name} uses none";

    public QuorumKeys GenerateKeys(int replicas, int quorum, Func<int, byte[]> random)
    {
        using var source = new BlsKeyText.Source(random);
        var secrets = new List<byte[]>(replicas);
        var shareKeys = new List<string>(replicas);
        for (var i = 0; i < replicas; i++)
        {
            using var key = BlsSecretKey.Generate(source);
            secrets.Add(BlsKeyText.SecretOf(key));
            shareKeys.Add(ShareKeyOf(key));
        }

        return new QuorumKeys(secrets, shareKeys, []);
    }

    public IShareSigner? ImportShare(ReadOnlySpan<byte> secret) =>
        BlsSecretKey.TryRead(secret) is { } key ? new BlsShareSigner(key, ShareKeyOf, BlsMultiScheme.Hashes.Of) : null;

    public IQuorumScheme CreateScheme(
        Committee committee, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments, ShareCache? known = null) =>
        new BlsMultiScheme(
            committee, new MultiSignatureKeys(shareKeys.Select(key => BlsKeyText.Read(key[..(2 * BlsPublicKey.Size)])), committee.Quorum));

    private static string ShareKeyOf(BlsSecretKey key)
    {
        Span<byte> proof = stackalloc byte[BlsSignature.CompressedSize];
        key.ProvePossession(proof);
        return BlsKeyText.Of(key.ToPublicKey()) + Convert.ToHexStringLower(proof);
    }
}

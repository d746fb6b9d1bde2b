using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Crypto;

/// <summary>Ed25519 signature lists: 64 bytes per signer, cheapest for small committees.</summary>
internal sealed class Ed25519Suite : ISignatureSuite
{
    public string Name => Ed25519QuorumScheme.SchemeName;

    public string ShareKeyForm => Ed25519PublicKeys.Allowed;

    public bool HasCommitments => false;

    public bool IsShareKey(string key) => Ed25519PublicKeys.IsKey(key);

    public string? CommitmentProblem(int quorum, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments) =>
        commitments.Count == 0 ? null : $"{commitments.Count}; {Name} uses none";

    public QuorumKeys GenerateKeys(int replicas, int quorum, Func<int, byte[]> random)
    {
        var secrets = Enumerable.Range(0, replicas).Select(_ => random(Ed25519Keys.SecretSize)).ToArray();
        return new QuorumKeys(secrets, [.. secrets.Select(secret => Ed25519Keys.PublicKeyOf(secret))], []);
    }

    public IShareSigner ImportShare(ReadOnlySpan<byte> secret) => new Signer(Ed25519Keys.Import(secret));

    public IQuorumScheme CreateScheme(
        Committee committee, IReadOnlyList<string> shareKeys, IReadOnlyList<string> commitments, ShareCache? known = null) =>
        new Ed25519QuorumScheme(committee, shareKeys, known);

    private sealed class Signer(Key key) : IShareSigner
    {
        public string ShareKey => Ed25519Keys.PublicKeyOf(key);

        public Signature Sign(ReadOnlySpan<byte> statement) => new(SignatureAlgorithm.Ed25519.Sign(key, statement));

        public void Dispose() => key.Dispose();
    }
}

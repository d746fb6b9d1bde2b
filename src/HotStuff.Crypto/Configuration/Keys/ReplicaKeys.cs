using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A replica's private keys: the share key for certificates, and the identity key for everything else.</summary>
public sealed class ReplicaKeys
{
    /// <summary>Size of a private key in bytes.</summary>
    public const int SecretSize = Ed25519Keys.SecretSize;

    private readonly ISignatureSuite _suite;

    internal ReplicaKeys(ChainId chain, ISignatureSuite suite, ReplicaId replica, StoredKey identity, StoredKey share)
    {
        Chain = chain;
        _suite = suite;
        Replica = replica;
        Identity = identity;
        Share = share;
        FirstStart = new FirstStart(replica);
        if (IsInHsm)
            RequireHsmSupport(suite);
    }

    /// <summary>The keys' chain.</summary>
    public ChainId Chain { get; }

    /// <summary>The keys' owner.</summary>
    public ReplicaId Replica { get; }

    internal StoredKey Identity { get; }

    internal StoredKey Share { get; }

    internal FirstStart FirstStart { get; init; }

    internal bool IsInHsm => Identity is HsmKey || Share is HsmKey;

    internal byte[] IdentitySecret => Identity.Secret;

    internal byte[] ShareSecret => Share.Secret;

    /// <summary>Returns the replica's public description.</summary>
    internal Validator Describe(ReplicaAddress address)
    {
        using var signer = CreateSigner();
        return new Validator(Replica, signer.IdentityKey, signer.ShareKey, address);
    }

    /// <summary>Creates a signer.</summary>
    /// <exception cref="ConfigurationProblemException">The share secret is invalid.</exception>
    public ReplicaSigner CreateSigner() => new(
        Replica,
        Identity.Open(),
        (Share as HsmKey)?.OpenAsShare() ?? _suite.ImportShare(ShareSecret)
            ?? throw new ConfigurationProblemException($"the share secret of {Replica} is not a valid {_suite.Name} key"),
        [.. new[] { Identity, Share }.OfType<HsmKey>()],
        FirstStart);

    /// <summary>Names the owner, without secrets.</summary>
    public override string ToString() => $"keys of {Replica} on {Chain}";

    internal static void RequireHsmSupport(ISignatureSuite suite)
    {
        if (suite is not Ed25519Suite)
        {
            throw new ConfigurationProblemException(
                $"replica keys for {suite.Name} signatures cannot be in a token, because PKCS#11 has no BLS; only authority keys can");
        }
    }

    /// <summary>Generates both keys, in software if there is no token.</summary>
    internal static ReplicaKeys Generate(ChainId chain, ISignatureSuite suite, ReplicaId replica, HsmToken? token) => token is null
        ? CreateOutsideGroup(chain, suite, replica, RandomNumberGenerator.GetBytes(SecretSize))
        : new(chain, suite, replica, token.NewKey(), token.NewShareKey());

    /// <summary>Generates the share key alone. With a threshold scheme it is a placeholder, which a promotion replaces.</summary>
    internal static ReplicaKeys CreateOutsideGroup(ChainId chain, ISignatureSuite suite, ReplicaId replica, byte[] identitySecret) =>
        new(chain, suite, replica, identitySecret, suite.GenerateKeys(1, 1, RandomNumberGenerator.GetBytes).Secrets[0]);

    internal Validator DescribeObserver(ReplicaAddress address) =>
        _suite.HasCommitments ? Describe(address) with { ShareKey = "" } : Describe(address);

    internal bool HasKeysOf(Validator validator)
    {
        using var signer = CreateSigner();
        return signer.HasKeysOf(validator);
    }

    /// <summary>The same keys, as those of a replica that has never run.</summary>
    internal ReplicaKeys OfNewReplica() => new(Chain, _suite, Replica, Identity, Share) { FirstStart = FirstStart.New(Replica) };

    internal ReplicaKeys WithoutFirstStart() => new(Chain, _suite, Replica, Identity, Share);

    internal ReplicaKeys WithShare(byte[] shareSecret) => new(Chain, _suite, Replica, IdentitySecret, shareSecret);
}

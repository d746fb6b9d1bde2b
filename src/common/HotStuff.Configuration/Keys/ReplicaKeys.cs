using System.ComponentModel;
using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A replica's private keys: the share key for certificates, and the identity key for everything else.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicaKeys
{
    /// <summary>Size of a private key in bytes.</summary>
    public const int SecretSize = Ed25519Keys.SecretSize;

    private readonly ISignatureSuite _suite;

    internal ReplicaKeys(ChainId chain, ISignatureSuite suite, ReplicaId replica, byte[] identitySecret, byte[] shareSecret)
    {
        Chain = chain;
        _suite = suite;
        Replica = replica;
        IdentitySecret = identitySecret;
        ShareSecret = shareSecret;
    }

    /// <summary>The keys' chain.</summary>
    public ChainId Chain { get; }

    /// <summary>The keys' owner.</summary>
    public ReplicaId Replica { get; }

    internal byte[] IdentitySecret { get; }

    internal byte[] ShareSecret { get; }

    /// <summary>Generates one replica's keys. Schemes with commitments need <see cref="KeyGenerator"/> or a ceremony instead.</summary>
    /// <exception cref="ConfigurationProblemException">The signature scheme has commitments.</exception>
    public static ReplicaKeys Create(EpochConfiguration configuration, ReplicaId replica)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var suite = SignatureSuites.Get(configuration.Signatures);
        if (suite.HasCommitments)
            throw new ConfigurationProblemException(
                $"{suite.Name} keys cannot be generated for a single replica: "
                + "hotstuff epoch draft generates them for all replicas at once");
        return CreateOutsideGroup(configuration.ChainId, suite, replica, RandomNumberGenerator.GetBytes(SecretSize));
    }

    /// <summary>Returns the replica's public description.</summary>
    public Validator Describe(ReplicaAddress address)
    {
        using var signer = CreateSigner();
        return new Validator(Replica, signer.IdentityKey, signer.ShareKey, address);
    }

    /// <summary>Creates a signer.</summary>
    /// <exception cref="ConfigurationProblemException">The share secret is invalid.</exception>
    public ReplicaSigner CreateSigner() => new(
        Replica,
        IdentitySecret,
        _suite.ImportShare(ShareSecret)
            ?? throw new ConfigurationProblemException($"the share secret of {Replica} is not a valid {_suite.Name} key"));

    /// <summary>Names the owner, without secrets.</summary>
    public override string ToString() => $"keys of {Replica} on {Chain}";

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

    internal ReplicaKeys WithShare(byte[] shareSecret) => new(Chain, _suite, Replica, IdentitySecret, shareSecret);
}

using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Generates the keys of a new chain.</summary>
public static class KeyGenerator
{
    /// <summary>Generates the genesis and all keys of a new chain, as <c>hotstuff keygen</c> does.</summary>
    /// <remarks>Each replica may begin at the genesis block once: at its first start with these keys, or with their saved file.</remarks>
    /// <param name="chain">The chain's name.</param>
    /// <param name="replicas">The number of validators, 1 to <see cref="Committee.MaxSize"/>.</param>
    /// <param name="options">The protocol, signatures and limits; null means <see cref="ChainOptions.Default"/>.</param>
    /// <param name="address">Address of replica i; null means <see cref="PortPlan.Default"/> on this machine.</param>
    /// <param name="secret">Source of random bytes, for reproducible tests; null means the system's.</param>
    /// <exception cref="ConfigurationProblemException">
    /// The configuration is invalid, its limits have an old format, or a chain for other machines has neither authorities nor
    /// <see cref="ChainOptions.IsOpen"/>.
    /// </exception>
    public static (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Create(
        string chain,
        int replicas,
        ChainOptions? options = null,
        Func<int, ReplicaAddress>? address = null,
        Func<int, byte[]>? secret = null)
    {
        options ??= ChainOptions.Default;
        if (!options.Limits.Format.IsLatest)
        {
            throw new ConfigurationProblemException(
                "the limits have an old format, which only the test tools accept; start from new ProtocolLimits(), without TypedFormat");
        }

        if (options.IsOpen && options.LimitsWithOwners().Authorities is not null)
            throw new ConfigurationProblemException("IsOpen creates a chain without authorities, but Owners or Limits has one");
        var (genesis, keys) = CreateInAnyFormat(chain, replicas, options.WithQuotas(), address, secret);
        return options.UnintendedOpenHost(replicas, i => genesis.Validators[i].Address) is { } host
            ? throw new ConfigurationProblemException(
                $"a chain with a replica on {host} needs authorities: set ChainOptions.Owners, or IsOpen to give every client all rights")
            : (genesis, keys);
    }

    /// <summary>Like <see cref="Create"/>, but adds no quotas and allows old formats. For test tools and simulators.</summary>
    internal static (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) CreateInAnyFormat(
        string chain, int replicas, ChainOptions options, Func<int, ReplicaAddress>? address = null, Func<int, byte[]>? secret = null)
    {
        if (replicas is < 1 or > Committee.MaxSize)
            throw new ConfigurationProblemException($"the number of replicas is {replicas}; allowed: 1 to {Committee.MaxSize}");

        address ??= PortPlan.Default.Local;
        secret ??= System.Security.Cryptography.RandomNumberGenerator.GetBytes;
        var suite = SignatureSuites.Get(options.Signatures);
        var (protocol, leaders, signatures, limits) = (options.Protocol, options.Election, options.Signatures, options.LimitsWithOwners());
        GenesisRules.CheckTerms("genesis", chain, protocol, leaders, signatures, limits);
        GenesisRules.CheckSize("genesis", protocol, replicas);
        var identities = Enumerable.Range(0, replicas).Select(_ => secret(Ed25519Keys.SecretSize)).ToArray();
        var shares = suite.GenerateKeys(replicas, Committee.Of(protocol, replicas).Quorum, secret);
        var validators = identities.Select((identity, i) =>
            new Validator(new ReplicaId(i), Ed25519Keys.PublicKeyOf(identity), shares.ShareKeys[i], address(i)));
        var terms = new EpochTerms(chain, protocol, leaders, signatures, limits, [.. validators], [.. shares.Commitments]);
        var genesis = new Genesis("genesis", terms with { StateMachineVersion = options.StateMachineVersion });
        var keys = identities
            .Select((identity, i) => new ReplicaKeys(genesis.ChainId, suite, new ReplicaId(i), identity, shares.Secrets[i]).OfNewReplica())
            .ToArray();
        return (genesis, keys);
    }
}

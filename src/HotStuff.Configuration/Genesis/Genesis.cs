using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// A chain's initial validators, protocol and limits, shared by all replicas and clients. Immutable and valid by construction.
/// </summary>
public sealed class Genesis
{
    /// <summary>File format version.</summary>
    public const int FileVersion = 1;

    /// <summary>Maximum file size in bytes.</summary>
    public const int MaxFileBytes = 1024 * 1024;

    private Genesis(
        string chain,
        string protocol,
        string leaders,
        string signatures,
        ProtocolLimits limits,
        ImmutableArray<Validator> validators,
        ImmutableArray<string> commitments)
    {
        Chain = chain;
        Protocol = protocol;
        Leaders = leaders;
        Signatures = signatures;
        Limits = limits;
        Validators = validators;
        Commitments = commitments;
        ChainId = GenesisRules.ChainIdOf(this);
        Committee = new Committee(ChainId, Epoch.Genesis, validators.Length) { Resilience = ProtocolRules.ResilienceOf(protocol) };
    }

    /// <summary>The chain's name: 1 to 64 letters, digits, dots, hyphens and underscores.</summary>
    public string Chain { get; }

    /// <summary>The protocol variant, one of <see cref="ProtocolRules.Names"/>.</summary>
    public string Protocol { get; }

    /// <summary>Leader election, one of <see cref="LeaderElections.Names"/>.</summary>
    public string Leaders { get; }

    /// <summary>The quorum signature scheme, one of <see cref="SignatureSuites.Names"/>.</summary>
    public string Signatures { get; }

    /// <summary>The protocol limits.</summary>
    public ProtocolLimits Limits { get; }

    /// <summary>The validators, by index.</summary>
    public ImmutableArray<Validator> Validators { get; }

    /// <summary>Group commitments in lower-case hex, if the scheme has any.</summary>
    public ImmutableArray<string> Commitments { get; }

    /// <summary>
    /// SHA-256 over name, protocol, leaders, signatures, limits, ordered validator keys and commitments. Addresses are excluded so that
    /// replicas can move.
    /// </summary>
    public ChainId ChainId { get; }

    /// <summary>The validator set of epoch 0.</summary>
    public Committee Committee { get; }

    /// <summary>Makes a genesis in memory.</summary>
    /// <exception cref="ConfigurationProblemException">The configuration is invalid.</exception>
    public static Genesis Create(
        string chain,
        string protocol,
        string leaders,
        string signatures,
        ProtocolLimits limits,
        IEnumerable<Validator> validators,
        IEnumerable<string>? commitments = null) =>
        Create("genesis", chain, protocol, leaders, signatures, limits, validators, commitments ?? []);

    /// <summary>Reads a genesis file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static Genesis Load(string path) => GenesisFile.Decode(path, ConfigurationFile.Read(path, MaxFileBytes));

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, GenesisFile.Encode(this));

    /// <summary>Creates the validators' quorum signature scheme. The cache is optional.</summary>
    public IQuorumScheme CreateScheme(IShareCache? known = null) =>
        SignatureSuites.Get(Signatures)
            .CreateScheme(Committee, [.. Validators.Select(validator => validator.ShareKey)], Commitments, known);

    /// <inheritdoc/>
    public override string ToString() => $"{Chain} ({ChainId}), {Validators.Length} validators";

    internal static Validator Normalized(Validator validator) => validator with
    {
        IdentityKey = validator.IdentityKey.ToLowerInvariant(),
        ShareKey = validator.ShareKey.ToLowerInvariant(),
        Address = HostNames.TryParse(validator.Address.Host, out var host, out _)
            ? validator.Address with { Host = host }
            : validator.Address,
    };

    internal static Genesis Create(
        string source,
        string chain,
        string protocol,
        string leaders,
        string signatures,
        ProtocolLimits limits,
        IEnumerable<Validator> validators,
        IEnumerable<string> commitments)
    {
        var all = validators.Select(Normalized).ToImmutableArray();
        var group = commitments.Select(commitment => commitment.ToLowerInvariant()).ToImmutableArray();
        GenesisRules.Check(source, chain, protocol, leaders, signatures, limits, all, group);
        return new Genesis(chain, protocol, leaders, signatures, limits, all, group);
    }
}

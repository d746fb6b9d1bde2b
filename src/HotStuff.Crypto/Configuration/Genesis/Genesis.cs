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

    /// <summary>Bytes that suffice for a file without later epochs. With them, it may be 32 times as large.</summary>
    public const int MaxFileBytes = 1024 * 1024;

    /// <summary>What to do about two conflicting histories.</summary>
    internal const string AskForRecentFile =
        "get a genesis file with the recent epochs from an owner whom you trust (hotstuff epoch status --genesis-out)";

    internal const int MaxBytesWithHandovers = 32 * MaxFileBytes;

    /// <summary>Checks the terms. Errors name <paramref name="source"/>.</summary>
    internal Genesis(string source, EpochTerms terms)
    {
        terms = terms.Normalized();
        GenesisRules.Check(source, terms);
        GenesisRules.CheckFirstVersion(source, terms.StateMachineVersion, terms.Limits);
        Terms = terms with { ChainId = GenesisRules.ChainIdOf(terms) };
        Committee = new Committee(ChainId, Epoch.Genesis, Validators.Length) { Resilience = ProtocolRules.ResilienceOf(Protocol) };
    }

    /// <summary>The chain's name: 1 to 64 letters, digits, dots, hyphens and underscores.</summary>
    public string Chain => Terms.Chain;

    /// <summary>The protocol variant, one of <see cref="ProtocolRules.Names"/>.</summary>
    public string Protocol => Terms.Protocol;

    /// <summary>Leader election, one of <see cref="LeaderElections.Names"/>.</summary>
    public string Leaders => Terms.Leaders;

    /// <summary>The quorum signature scheme, one of <see cref="SignatureSuites.Names"/>.</summary>
    public string Signatures => Terms.Signatures;

    /// <summary>The protocol limits.</summary>
    public ProtocolLimits Limits => Terms.Limits;

    /// <summary>The validators, by index.</summary>
    internal ImmutableArray<Validator> Validators => Terms.Validators;

    /// <summary>Group commitments in lower-case hex, if the scheme has any.</summary>
    public ImmutableArray<string> Commitments => Terms.Commitments;

    /// <summary>
    /// SHA-256 over name, protocol, leaders, signatures, limits, owners, the rules' version, ordered validator keys and commitments.
    /// Addresses are excluded so that replicas can move.
    /// </summary>
    public ChainId ChainId => Terms.ChainId;

    /// <summary>The validator set of epoch 0.</summary>
    internal Committee Committee { get; }

    internal EpochTerms Terms { get; }

    /// <summary>Empty unless the file was assembled from member files.</summary>
    internal IReadOnlyList<UnverifiedMember> Founders { get; init; } = [];

    /// <summary>The ends of the epochs that the reader of this file trusts, in order. They are not part of the chain id.</summary>
    internal ImmutableArray<Handover> Handovers { get; private set; } = [];

    /// <summary>Addresses that take precedence over those of every epoch. They are not part of the chain id.</summary>
    internal ReplicaMoves Moves { get; private set; } = ReplicaMoves.None;

    /// <summary>The full path of the file, whose readers remember later epochs; null if they remember none.</summary>
    internal string? Source { get; private set; }

    /// <summary>Reads a genesis file.</summary>
    /// <remarks>
    /// Clients and nodes that use the result remember later epochs in a second file. It is in the same folder, unless the environment
    /// variable <c>HOTSTUFF_EPOCHS_DIRECTORY</c> names another one, or is <c>off</c>.
    /// </remarks>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static Genesis Load(string path)
    {
        var genesis = GenesisFile.Decode(path, ConfigurationFile.Read(path, MaxBytesWithHandovers));
        var source = Path.GetFullPath(path);
        genesis.Source = ConfigurationFile.IsPipe(path) || Path.GetDirectoryName(source) is "/dev" or "/dev/fd" ? null : source;
        return genesis;
    }

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, GenesisFile.Encode(this));

    /// <summary>Creates the validators' quorum signature scheme, with an optional cache of shares that are known to be valid.</summary>
    internal IQuorumScheme CreateScheme(ShareCache? known = null) => Terms.CreateScheme(Committee, known);

    /// <inheritdoc/>
    public override string ToString() => $"{Chain} ({ChainId}), {Validators.Length} validators";

    /// <summary>The owners' names, from the latest epoch that the caller knows; by default epoch 0.</summary>
    internal OwnerNames NamesIn(EpochConfiguration? epoch = null) => EpochReview.NamesIn(epoch?.Terms ?? Terms, Founders);

    /// <summary>A copy whose readers start from exactly these <see cref="Handovers"/>, and remember none.</summary>
    internal Genesis Trusting(IEnumerable<Handover> handovers)
    {
        var copy = Remembering(handovers);
        copy.Source = null;
        return copy;
    }

    /// <summary>A copy with other <see cref="Handovers"/>, and the same <see cref="Source"/>.</summary>
    internal Genesis Remembering(IEnumerable<Handover> handovers)
    {
        var copy = (Genesis)MemberwiseClone();
        copy.Handovers = [.. handovers];
        return copy;
    }

    /// <summary>A copy with other <see cref="Moves"/>.</summary>
    internal Genesis With(ReplicaMoves moves)
    {
        var copy = (Genesis)MemberwiseClone();
        copy.Moves = moves;
        return copy;
    }
}

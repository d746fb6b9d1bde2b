using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Validators, protocol and limits of one epoch. Epoch 0 comes from the genesis file; each later one was approved in its predecessor
/// (<see cref="NextEpoch"/>). Immutable and valid by construction.
/// </summary>
internal sealed class EpochConfiguration
{
    private readonly IdentityKeys _identities;

    private EpochConfiguration(EpochTerms terms)
    {
        Terms = terms;
        Committee = new Committee(terms.ChainId, terms.Epoch, [.. terms.Validators.Select(validator => validator.Replica)])
        {
            Resilience = ProtocolRules.ResilienceOf(terms.Protocol),
            HistoryId = terms.Limits.HistoryId,
        };
        _identities = new IdentityKeys(Committee, terms.Validators.Select(validator => validator.IdentityKey));
        if (terms.Observers.IsEmpty)
            return;
        ObserverOrder = new Committee(terms.ChainId, terms.Epoch, [.. terms.Observers.Select(observer => observer.Replica)]);
        ObserverIdentities = new IdentityKeys(ObserverOrder, terms.Observers.Select(observer => observer.IdentityKey));
    }

    /// <summary>The chain's name.</summary>
    public string Chain => Terms.Chain;

    /// <summary>The chain id, constant across epochs.</summary>
    public ChainId ChainId => Terms.ChainId;

    /// <summary>The epoch.</summary>
    public Epoch Epoch => Terms.Epoch;

    /// <summary>The protocol variant, one of <see cref="ProtocolRules.Names"/>.</summary>
    public string Protocol => Terms.Protocol;

    /// <summary>Leader election, one of <see cref="LeaderElections.Names"/>.</summary>
    public string Leaders => Terms.Leaders;

    /// <summary>The quorum signature scheme, one of <see cref="SignatureSuites.Names"/>.</summary>
    public string Signatures => Terms.Signatures;

    /// <summary>The protocol limits.</summary>
    public ProtocolLimits Limits => Terms.Limits;

    /// <summary>The version of the state machine's rules.</summary>
    public int StateMachineVersion => Terms.StateMachineVersion;

    /// <summary>The next free replica number. Numbers are never reused.</summary>
    public int NextReplica => Terms.NextReplica;

    /// <summary>The validators, in ascending order.</summary>
    public ImmutableArray<Validator> Validators => Terms.Validators;

    /// <summary>Group commitments, as in the genesis file.</summary>
    public ImmutableArray<string> Commitments => Terms.Commitments;

    /// <summary>The restart point that the operators chose in a salvage; null after a regular epoch change.</summary>
    public Salvage? Salvage => Terms.Salvage;

    /// <summary>The validator set.</summary>
    public Committee Committee { get; }

    internal EpochTerms Terms { get; }

    /// <inheritdoc cref="EpochTerms.Observers"/>
    internal ImmutableArray<Validator> Observers => Terms.Observers;

    /// <summary>The observers' positions; null without observers. Its thresholds mean nothing.</summary>
    internal Committee? ObserverOrder { get; }

    /// <summary>Null without observers. Kept apart from <see cref="Identities"/>, so that no quorum can count an observer.</summary>
    internal IIdentityKeys? ObserverIdentities { get; }

    /// <summary>Returns the configuration of epoch 0.</summary>
    public static EpochConfiguration Of(Genesis genesis) => new(genesis.Terms);

    /// <summary>Finds a validator; null for non-members.</summary>
    public Validator? Find(ReplicaId replica) => Committee.PositionOf(replica) is var position and >= 0 ? Validators[position] : null;

    /// <summary>Creates the validators' quorum signature scheme, with an optional cache of shares that are known to be valid.</summary>
    public IQuorumScheme CreateScheme(ShareCache? known = null) => Terms.CreateScheme(Committee, known);

    /// <summary>The validators' identity keys.</summary>
    public IIdentityKeys Identities => _identities;

    /// <summary>Writes the epoch file, from which clients learn replica addresses.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unwritable, or this is epoch 0.</exception>
    public void Save(string path)
    {
        if (Epoch == Epoch.Genesis)
            throw new ConfigurationProblemException($"{path}: the genesis file describes epoch 0");
        new NextEpoch(this, []).Save(path);
    }

    public override string ToString() => $"{Chain} ({ChainId}), epoch {Epoch.Number}, {Validators.Length} validators";

    internal Validator? FindObserver(ReplicaId replica) =>
        ObserverOrder?.PositionOf(replica) is { } position and >= 0 ? Observers[position] : null;

    /// <summary>Finds a validator or an observer.</summary>
    internal Validator? FindNode(ReplicaId replica) => Find(replica) ?? FindObserver(replica);

    /// <summary>Whether a node has left by this epoch. One that has yet to join has a number that is not given out.</summary>
    internal bool HasRemoved(ReplicaId replica) => replica.Index < NextReplica && FindNode(replica) is null;

    internal static EpochConfiguration Create(string source, EpochTerms terms)
    {
        GenesisRules.Check(source, terms);
        return new EpochConfiguration(terms);
    }
}

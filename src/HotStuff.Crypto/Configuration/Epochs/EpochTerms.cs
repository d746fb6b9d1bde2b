using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The unvalidated contents of a <see cref="Genesis"/> or an <see cref="EpochConfiguration"/>. Defaults are for epoch 0.</summary>
internal sealed record EpochTerms(
    string Chain,
    string Protocol,
    string Leaders,
    string Signatures,
    ProtocolLimits Limits,
    ImmutableArray<Validator> Validators,
    ImmutableArray<string> Commitments)
{
    public ChainId ChainId { get; init; }

    public Epoch Epoch { get; init; } = Epoch.Genesis;

    public int StateMachineVersion { get; init; } = 1;

    public int NextReplica { get; init; } = Validators.Length;

    public Salvage? Salvage { get; init; }

    /// <summary>Nodes that follow the chain and never vote, in ascending order. With a threshold scheme they have no share key.</summary>
    public ImmutableArray<Validator> Observers { get; init; } = [];

    /// <summary>The member files of the owners that this epoch adds to the list. The next epoch does not keep them.</summary>
    public ImmutableArray<UnverifiedMember> MemberFiles { get; init; } = [];

    /// <summary>Owners whose signature this epoch does not need (<see cref="OwnerRules"/>). The next epoch does not keep them.</summary>
    public ImmutableArray<string> Vouched { get; init; } = [];

    /// <summary>The validators, then the observers.</summary>
    public IEnumerable<Validator> Nodes => Validators.Concat(Observers);

    /// <summary>Whether the node is an observer whose owner has an authority, and no validator.</summary>
    public bool IsOfMemberWithoutVote(ReplicaId node) => Observers.Any(observer => observer.Replica == node)
        && Limits.Owners.Of(node) is { } owner && owner.HasAuthorityIn(Limits)
        && !Validators.Any(validator => owner.Replicas.Contains(validator.Replica));

    /// <summary>Omits what belongs to one change only.</summary>
    public EpochTerms Lasting() =>
        this with { Salvage = null, MemberFiles = [], Vouched = [], Limits = Limits with { Revoked = RevocationList.Empty } };

    /// <summary>Converts keys to lower case, and shortens IPv6 addresses.</summary>
    public EpochTerms Normalized() => this with
    {
        Validators = [.. Validators.Select(Normalized)],
        Observers = [.. Observers.Select(Normalized)],
        Commitments = [.. Commitments.Select(commitment => commitment.ToLowerInvariant())],
    };

    public IQuorumScheme CreateScheme(Committee committee, ShareCache? known) =>
        SignatureSuites.Get(Signatures).CreateScheme(committee, [.. Validators.Select(one => one.ShareKey)], Commitments, known);

    private static Validator Normalized(Validator validator) => validator with
    {
        IdentityKey = validator.IdentityKey.ToLowerInvariant(),
        ShareKey = validator.ShareKey.ToLowerInvariant(),
        Address = HostNames.TryParse(validator.Address.Host, out var host, out _)
            ? validator.Address with { Host = host }
            : validator.Address,
    };
}

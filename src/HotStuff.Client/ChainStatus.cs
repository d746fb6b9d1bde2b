using System.Collections.ObjectModel;
using HotStuff.Client.Sessions;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>Status of a chain, as its replicas report it.</summary>
/// <param name="Configuration">The latest verified epoch, with its validators and their addresses.</param>
/// <param name="Replicas">One status per validator, in order; null if it did not answer in time.</param>
internal sealed record ChainStatus(EpochConfiguration Configuration, IReadOnlyList<NodeStatus?> Replicas)
{
    /// <summary>All epochs so far, with the <see cref="Handover"/> that proves each change.</summary>
    public EpochChain? Epochs { get; init; }

    /// <summary>
    /// New replicas of a future epoch in <see cref="ClientOptions.EpochFile"/>. They follow the chain to obtain its state.
    /// </summary>
    public IReadOnlyList<Follower> Followers { get; init; } = [];

    /// <summary>A reachable follower that has not caught up, or null.</summary>
    public Follower? Behind
    {
        get
        {
            var height = Height;
            return Followers.FirstOrDefault(follower => follower.Status is not null && !follower.HasCaughtUpWith(height));
        }
    }

    /// <summary>
    /// The highest height that f+1 validators report as executed, so faulty ones cannot inflate it. If fewer answered, the lowest report.
    /// </summary>
    public Height Height => Replicas.OfType<NodeStatus>().Select(replica => replica.Executed).OrderDescending()
        .Take(Configuration.Committee.MinWitnesses).LastOrDefault(Height.Genesis);

    /// <summary>Where the replicas are that have moved since their epoch was drafted.</summary>
    internal AddressResolver? Addresses { get; init; }

    /// <summary>The validators, at the addresses where they were found.</summary>
    internal IReadOnlyList<Validator> Located => [.. Configuration.Validators.Select(Locate)];

    /// <summary>Why validators are not connected, where that is known. Only for display.</summary>
    internal IReadOnlyDictionary<ReplicaId, LinkFailure?> LinkFailures { get; init; } = ReadOnlyDictionary<ReplicaId, LinkFailure?>.Empty;

    /// <summary>The validators that say that they are in another history than <see cref="Epochs"/>. Only for display.</summary>
    internal IReadOnlyList<ReplicaId> InOtherHistory { get; init; } = [];

    /// <summary>The observers, if <see cref="ClientOptions.AsksObservers"/> is set. Their statuses are only for display.</summary>
    internal IReadOnlyList<Follower> Observers { get; init; } = [];

    /// <summary>Why <see cref="Configuration"/> must not be treated as the current epoch, in one line; otherwise null.</summary>
    internal string? WhyOutdated { get; init; }

    /// <summary>How many validators are in the epoch of <see cref="Configuration"/>, with the same history.</summary>
    internal int Witnesses { get; init; }

    internal bool IsWitnessed => Witnesses >= Configuration.Committee.MinWitnesses;

    /// <inheritdoc cref="SlowReplicas.IsQuorumAbsent"/>
    internal bool IsQuorumAbsent { get; init; }

    /// <summary>Whether a request with a longer timeout might establish the current epoch.</summary>
    internal bool NeedsMoreTime => WhyOutdated is not null || (WhyUnconfirmed is not null && !IsQuorumAbsent);

    /// <inheritdoc cref="WitnessedEpochs.Advice"/>
    internal string? Advice { get; init; }

    /// <summary>Why a later epoch may have begun unnoticed, in one line; null if a quorum of validators reports this epoch.</summary>
    /// <remarks>A replica that has missed an epoch change reports the old epoch, and may be the only one that answers in time.</remarks>
    internal string? WhyUnconfirmed =>
        Replicas.Count(replica => replica?.Epoch == Configuration.Epoch) is var count && count < Configuration.Committee.Quorum
            ? $"epoch {Configuration.Epoch.Number} may not be the current one: {count} of {Configuration.Committee.Size} replicas "
                + $"confirm it, and {Configuration.Committee.Quorum} are needed"
            : null;

    /// <summary>Why the chain is halted in its latest epoch, in one line; null if a quorum of replicas is running in that epoch.</summary>
    internal string? WhyItStands => Missing.Count <= Configuration.Committee.MaxFaulty
        ? null
        : $"the chain is halted: {Configuration.Committee.Quorum} replicas must run in the epoch; missing: {string.Join(", ", Missing)}";

    /// <summary>The moves that the epoch does not list yet, except those of replicas that were found elsewhere.</summary>
    internal ReplicaMoves Unlisted(ReplicaMoves given) => given.Only(
        Configuration.Terms.Nodes.Where(node => given.Apply(node) is var moved && moved != node && moved == Locate(node))
            .Select(node => node.Replica));

    private Validator Locate(Validator node) => Addresses?.Present(node) ?? node;

    private List<ReplicaId> Missing =>
        [.. Configuration.Committee.Validators.Where((_, i) => !(Replicas.ElementAtOrDefault(i)?.Epoch >= Configuration.Epoch))];
}

/// <summary>A future validator.</summary>
/// <param name="Replica">Its number and address.</param>
/// <param name="Status">Its status; null if it did not answer in time.</param>
internal sealed record Follower(Validator Replica, NodeStatus? Status)
{
    /// <summary>Whether it is at most 1,000 blocks below <paramref name="height"/>, the validators' executed height.</summary>
    public bool HasCaughtUpWith(Height height) => Status is { } status && status.Executed.Number >= height.Number - MaxBlocksInFlight;

    // Blocks that a busy chain executes during a status request.
    private const int MaxBlocksInFlight = 1_000;
}

/// <summary>One replica's answer to a proposed epoch.</summary>
/// <param name="Replica">The replica.</param>
/// <param name="IsReached">Whether it answered.</param>
/// <param name="Problem">Why it did not answer, or why the epoch cannot begin, such as missing approvals; null if accepted.</param>
/// <param name="Obstacles">The problem of a replica that answered, as codes.</param>
internal sealed record ProposalAnswer(ReplicaId Replica, bool IsReached, string? Problem, Obstacles Obstacles = Obstacles.None);

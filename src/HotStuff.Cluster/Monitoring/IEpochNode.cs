using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Operations for an epoch change.</summary>
internal interface IEpochNode : IOperatedNode
{
    /// <summary>The replica's key file, or the genesis file if the keys are not in a local file.</summary>
    string KeyFile { get; }

    EpochNeighbours Neighbours { get; }

    IReadOnlyList<UnverifiedMember> Founders => [];

    /// <summary>The genesis with all epochs that this node knows.</summary>
    Genesis RecentGenesis => Genesis;

    /// <summary>Whether an epoch has removed this node. The validators send it no later blocks.</summary>
    bool IsRemoved => false;

    /// <summary>Returns a validator with the address at which this node looks for it.</summary>
    Validator Locate(Validator validator) => validator;

    /// <summary>Approves a next epoch with the replica's identity key.</summary>
    /// <remarks>A new key share may be stored next to the epoch's <paramref name="file"/>.</remarks>
    /// <returns>The approved epoch, and its new key file if one was created.</returns>
    /// <exception cref="ConfigurationProblemException">The epoch cannot follow the current one, this binary or this replica cannot take
    /// part in it, or the approval would not count.
    /// </exception>
    (NextEpoch Approved, string? NewKeyFile) Approve(NextEpoch next, string file);

    /// <summary>Proposes the next epoch. Once f+1 current validators have approved it, its new validators may follow the chain.</summary>
    /// <returns>Why the epoch cannot begin yet; null if the proposal was submitted.</returns>
    Objection? Propose(NextEpoch next);

    /// <summary>The current validators, including this one, at their client ports.</summary>
    IEpochReplicas Replicas { get; }
}

/// <summary>Facts about the previous and the next epoch.</summary>
/// <param name="Left">Validators that left with the previous epoch.</param>
/// <param name="End">The previous epoch's last height; 0 in epoch 0.</param>
/// <param name="Next">The next epoch, if it was proposed and its new validators may follow the chain; otherwise null.</param>
internal sealed record EpochNeighbours(IReadOnlyList<ReplicaId> Left, Height End, EpochConfiguration? Next);

using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>What the consensus actor needs to change epochs, and to answer replicas in other epochs.</summary>
internal interface IReplicaEpochs
{
    MessageVerifier Verifier { get; }

    /// <summary>The end of the replica's epoch, if it is known already.</summary>
    Verified<EndCertificate>? KnownEnd { get; }

    /// <summary>Whether a snapshot is of a later epoch, and was confirmed with all that is known about that epoch's end.</summary>
    bool MayEnterAt(ReplicaEvent.CheckpointFetched fetched);

    /// <summary>Begins the next epoch durably. This is rare, so it may block on the disk.</summary>
    (Replica Replica, Effect Executed) Begin(Effect.BeginEpoch begin);

    /// <summary>Enters a later epoch at one of its checkpoints.</summary>
    (Replica Replica, Effect Executed) EnterAtCheckpoint(Block root);

    void RefreshPeers();

    /// <summary>Answers a replica in another epoch, or learns a later epoch from it.</summary>
    void OnOther(OtherEpoch other, PeersSnapshot peers);

    /// <summary>What the operator must do if f+1 validators are in another history; otherwise null.</summary>
    string? DisputeWith(PeersSnapshot peers);

    /// <summary>Handles an end of the current epoch, and asks for later ones. False if the replica must not follow it.</summary>
    /// <remarks>The message does not prove its sender, so only the owner of its connection is a <paramref name="witness"/>.</remarks>
    bool OnEnd(EpochEnd end, ReplicaId? witness, PeersSnapshot peers);

    /// <summary>Tells a peer of one restore after the other. A peer in a lost epoch may have our number, and would never ask.</summary>
    void RemindOfRestores(ReplicaId peer, PeersSnapshot peers);

    /// <summary>Answers a peer that forwards an already completed epoch change.</summary>
    void OnForwarded(ReplicaEvent.CommandsArrived arrived, PeersSnapshot peers);
}

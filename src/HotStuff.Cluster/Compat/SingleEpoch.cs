using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The only epoch of an actor from a released <see cref="ConsensusActor.Setup"/>. It ignores peers in other epochs.</summary>
internal sealed class SingleEpoch(MessageVerifier verifier) : IReplicaEpochs
{
    public MessageVerifier Verifier => verifier;

    public Verified<EndCertificate>? KnownEnd => null;

    public bool MayEnterAt(ReplicaEvent.CheckpointFetched fetched) => false;

    public (Replica Replica, Effect Executed) Begin(Effect.BeginEpoch begin) => throw Ended();

    public (Replica Replica, Effect Executed) EnterAtCheckpoint(Block root) => throw Ended();

    public bool OnEnd(EpochEnd end, ReplicaId? witness, PeersSnapshot peers) => true;

    public void RefreshPeers()
    {
    }

    public void OnOther(OtherEpoch other, PeersSnapshot peers)
    {
    }

    public string? DisputeWith(PeersSnapshot peers) => null;

    public void RemindOfRestores(ReplicaId peer, PeersSnapshot peers)
    {
    }

    public void OnForwarded(ReplicaEvent.CommandsArrived arrived, PeersSnapshot peers)
    {
    }

    private static InvalidOperationException Ended() => new("the epoch ended, but this actor was set up without epochs");
}

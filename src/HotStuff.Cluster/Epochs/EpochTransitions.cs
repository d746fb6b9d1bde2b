using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Clients;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Updates the peer links and the client port's keys when an epoch is proposed or begins. Runs on the consensus thread.</summary>
internal sealed class EpochTransitions(
    ReplicaId self,
    NodeEpochs epochs,
    ActorSystem system,
    IActorRef peers,
    Func<ReplicaId, ReadOnlyMemory<byte>, Signature, bool> verifyHandshake,
    ClientSignatures? clientSignatures)
{
    public void OnBegun(CurrentEpoch current)
    {
        var renewed = epochs.Enter(current);
        system.Log.Info(
            current.Configuration.Find(self) is null
                ? "epoch {0} begins with {1}, and this replica only follows it"
                : "epoch {0} begins with {1}",
            current.Configuration.Epoch.Number,
            EpochReview.NodesOf(current.Configuration.Terms));
        UpdateLinks(renewed, current.Signer);
        clientSignatures?.Renew(current.Signer, current.Verifier);
    }

    public void OnInvited(EpochConfiguration? next)
    {
        if (next is not null)
            epochs.Invite(next);
        UpdateLinks([], epochs.LatestSigner());
    }

    private void UpdateLinks(IReadOnlyCollection<ReplicaId> renewed, IReplicaSigner signer)
    {
        ConsensusSystem.LetIn(system, epochs.Peers);
        peers.Tell(new PeersActor.Know(epochs.Peers, renewed, signer, verifyHandshake));
    }
}

using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Updates the peer links and the client port's keys when an epoch is proposed or begins. Runs on the consensus thread.</summary>
internal sealed class EpochTransitions(
    ReplicaId self,
    Genesis genesis,
    NodeEpochs epochs,
    ActorSystem system,
    IActorRef peers,
    Func<ReplicaId, ReadOnlyMemory<byte>, Signature, bool> verifyHandshake,
    ClientSignatures? clientSignatures)
{
    private ImmutableArray<Validator> _linked = epochs.Now.Table.Linked;

    public void OnBegun(CurrentEpoch current)
    {
        var known = epochs.Known.Update(now => now.Enter(current.Configuration.Epoch))!;
        NodeOwners.Set(system, genesis.NamesIn(current.Configuration));
        system.Log.Info(
            current.Configuration.HasRemoved(self) ? "epoch {0} begins with {1}; this node was removed, and receives no more blocks"
                : current.Configuration.Find(self) is null ? "epoch {0} begins with {1}, and this replica only follows it"
                : "epoch {0} begins with {1}",
            current.Configuration.Epoch.Number,
            EpochReview.NodesOf(current.Configuration.Terms, NodeOwners.Of(system)));
        UpdateLinks(known, current.Signer);
        clientSignatures?.Renew(current.Signer, current.Verifier);
    }

    public void Refresh()
    {
        var known = epochs.Now;
        UpdateLinks(known, epochs.Keys.LatestSigner(known));
    }

    private void UpdateLinks(Membership known, IReplicaSigner signer)
    {
        // A link ends with its key. The key of a number changes in a rotation, and when another draft takes the number.
        var before = _linked.ToDictionary(peer => peer.Replica, peer => peer.IdentityKey);
        _linked = known.Table.Linked;
        var renewed = _linked.Where(peer => before.TryGetValue(peer.Replica, out var key) && key != peer.IdentityKey);
        var addresses = epochs.PeersIn(known);
        ConsensusSystem.LetIn(system, addresses);
        peers.Tell(new PeersActor.Know(addresses, [.. renewed.Select(peer => peer.Replica)], signer, verifyHandshake)
        {
            History = known.Latest.Limits.HistoryId,
        });
    }
}

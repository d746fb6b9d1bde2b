using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <content>Peer connectivity.</content>
public sealed partial class ConsensusActor
{
    private void OnPeersChanged(PeersChanged changed)
    {
        var before = _interpreter.Peers;
        _interpreter.Peers = changed.Peers;
        TellWhoIsLost(except: before);
        foreach (var peer in changed.ToCatchUp(before))
            OnOwnUnlessWithheld(new ReplicaEvent.PeerProven(peer));
        TakeFollowing();
    }

    /// <summary>Reports lost peers to the replica. This must be repeated in each new epoch and after a pause.</summary>
    private void TellWhoIsLost(PeersSnapshot except)
    {
        if (_operated.Paused)
            return;
        foreach (var peer in _interpreter.Peers.Lost.Except(except.Lost))
            Take(new ReplicaEvent.PeerLost(peer));
    }

    private void OnOwnUnlessWithheld(ReplicaEvent happened)
    {
        if (!_operated.Withholds(happened, ActorRefs.NoSender))
            Advance(happened);
    }
}

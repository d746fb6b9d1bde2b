using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Each peer's last signed end that this node has not accepted. It counts only while the peer's process stays connected.</summary>
internal sealed class PeerHistories
{
    private readonly Dictionary<ReplicaId, (EndStatement End, UInt128? Token)> _peers = [];

    public void NoteOther(ReplicaId peer, Handover end, PeersSnapshot links) =>
        _peers[peer] = (end.End.Statement, links.Find(peer)?.Expected);

    public void NoteAgreed(ReplicaId peer, Epoch ended)
    {
        if (_peers.TryGetValue(peer, out var other) && other.End.Epoch <= ended)
            _peers.Remove(peer);
    }

    public List<ReplicaId> WitnessesOf(Handover end, PeersSnapshot links) =>
    [
        .. _peers.Where(peer => peer.Value.End == end.End.Statement
                && links.Find(peer.Key) is { IsPresent: true } link && link.Expected == peer.Value.Token)
            .Select(peer => peer.Key).Order(),
    ];
}

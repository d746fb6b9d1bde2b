using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The ends of epochs that this node and each peer have shown each other. A peer that restarts may have another history.</summary>
internal sealed class PeerHistories
{
    private readonly Dictionary<ReplicaId, Exchange> _peers = [];

    /// <summary>Notes a signed end that this node has not accepted.</summary>
    public void NoteOther(ReplicaId peer, Handover end, PeersSnapshot links) => With(peer, links).Other = end;

    public void NoteAgreed(ReplicaId peer, Epoch ended)
    {
        if (_peers.GetValueOrDefault(peer) is { } exchange && exchange.Other?.End.Epoch <= ended)
            exchange.Other = null;
    }

    public List<ReplicaId> WitnessesOf(Handover end, PeersSnapshot links) =>
        [.. Current(links).Where(peer => peer.Value.Other?.End.Statement == end.End.Statement).Select(peer => peer.Key).Order()];

    /// <summary>The ends that peers have sent in place of known ones.</summary>
    public IEnumerable<Handover> SecondEnds(EpochChain known, PeersSnapshot links) => Current(links)
        .Select(peer => peer.Value.Other).OfType<Handover>()
        .Where(other => known.History.EndOf(other.End.Epoch) is { } first && first != other.End.Statement);

    /// <summary>Takes turns among the <see cref="ReplicaChoice.RemindersOf"/> a chain.</summary>
    public Handover? NextReminder(ReplicaId peer, EpochChain entered, PeersSnapshot links)
    {
        var (exchange, all) = (With(peer, links), ReplicaChoice.RemindersOf(entered).ToList());
        return exchange.Reminder = all.Find(end => end.End.Epoch < exchange.Reminder?.End.Epoch) ?? all.FirstOrDefault();
    }

    private IEnumerable<KeyValuePair<ReplicaId, Exchange>> Current(PeersSnapshot links) =>
        _peers.Where(peer => peer.Value.IsOn(links.Find(peer.Key)));

    private Exchange With(ReplicaId peer, PeersSnapshot links) =>
        _peers.GetValueOrDefault(peer) is { } known && known.IsOn(links.Find(peer)) ? known : _peers[peer] = new(links.Find(peer));

    private sealed class Exchange(PeerLink? link)
    {
        public Handover? Other { get; set; }

        public Handover? Reminder { get; set; }

        public bool IsOn(PeerLink? current) => link?.Expected == current?.Expected;
    }
}

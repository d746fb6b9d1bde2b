using System.Runtime.InteropServices;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Counts the effects that each sender has added to a <see cref="GroupCommit"/> since the last write completed. A full queue then drops
/// only the messages of senders that have used their share, and grows by at most its limit for each write.
/// </summary>
internal sealed class EffectShares(GroupCommit group)
{
    private readonly Dictionary<TrafficOwner, int> _queued = [];
    private TrafficOwner? _sender;

    /// <summary>Whether to process the actor's next message. Its effects count against its sender.</summary>
    public bool Admit(object message, Replica replica)
    {
        _sender = message switch
        {
            PeerEvent peer => new TrafficOwner(peer.Owner.Peer),
            ClientEvent { Owner: { } forwarder } => new TrafficOwner(forwarder.Peer),
            ClientEvent => new TrafficOwner(replica.Self),
            _ => null,
        };
        return !group.IsFull || _sender is not { } sender
            || _queued.GetValueOrDefault(sender) < GroupCommit.MaxWaiting / (replica.Committee.Size + 1);
    }

    public void OnQueued()
    {
        if (_sender is { } sender)
            CollectionsMarshal.GetValueRefOrAddDefault(_queued, sender, out _)++;
    }

    public void OnWritten() => _queued.Clear();
}

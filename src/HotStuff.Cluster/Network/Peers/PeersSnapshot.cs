using System.Collections.Immutable;
using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Address of another replica.</summary>
/// <param name="Replica">Its id.</param>
/// <param name="Host">Its host name or IP address.</param>
/// <param name="Port">Its consensus port.</param>
internal sealed record PeerAddress(ReplicaId Replica, string Host, int Port);

/// <summary>State of the link to a peer.</summary>
/// <param name="Address">The peer's address.</param>
/// <param name="Entry">Its entry actor, valid even without a connection.</param>
/// <param name="Proven">Whether it is authenticated.</param>
/// <param name="Expected">Its token, valid once it is authenticated.</param>
/// <param name="Own">Our token for this peer.</param>
internal sealed record PeerLink(PeerAddress Address, IActorRef Entry, bool Proven, UInt128 Expected, UInt128 Own)
{
    /// <summary>Where to send messages. Only the exchange of epochs' ends uses <see cref="Entry"/> instead.</summary>
    public IActorRef Target => IsForeign ? ActorRefs.Nobody : Entry;

    /// <summary>Whether the peer's proof has named another history than this node's. One of the two has not followed a restore.</summary>
    internal bool IsForeign { get; init; }

    /// <summary>Whether the peer never connected or has disconnected.</summary>
    internal bool IsDisconnected { get; init; }

    /// <summary>
    /// Whether the peer has authenticated since its last disconnect. <see cref="Proven"/> outlives the peer's process, and a process with
    /// any key can accept a connection at its address.
    /// </summary>
    internal bool IsPresent => Proven && !IsDisconnected;

    /// <summary>Whether the peer is present, and in this node's history.</summary>
    internal bool IsUp => IsPresent && !IsForeign;

    /// <summary>Whether this node has answered a challenge of the peer, which discards its messages until then.</summary>
    internal bool HasOurProof { get; init; }

    /// <summary>The signature that covers <see cref="Expected"/>.</summary>
    internal IdentityProof? Identity { get; init; }

    internal LinkFeatures Features { get; init; }

    internal bool IsObserver { get; init; }
}

/// <summary>Immutable, thread-safe snapshot of all links.</summary>
internal sealed class PeersSnapshot
{
    private readonly Dictionary<ReplicaId, PeerLink> _links;

    /// <summary>Creates a snapshot.</summary>
    public PeersSnapshot(IEnumerable<PeerLink> links)
    {
        _links = links.ToDictionary(link => link.Address.Replica);
        var ordered = _links.Values.OrderBy(link => link.Address.Replica).ToList();
        Links = ordered.Where(link => !link.IsObserver).ToImmutableArray();
        Observers = [.. ordered.Where(link => link.IsObserver)];
    }

    /// <summary>The state before the first <see cref="PeersChanged"/>.</summary>
    public static PeersSnapshot Empty { get; } = new([]);

    /// <summary>The links, by replica. Those of observer nodes are left out, so that no rule that counts peers counts them.</summary>
    public IEnumerable<PeerLink> Links { get; }

    internal ImmutableArray<PeerLink> Observers { get; }

    /// <summary>The observers to which the chain is sent. Nothing is buffered for the others.</summary>
    internal IEnumerable<PeerLink> ConnectedObservers => Observers.Where(link => link.IsUp);

    /// <summary>Finds a link, also that of an observer; null for non-peers.</summary>
    public PeerLink? Find(ReplicaId replica) => _links.GetValueOrDefault(replica);

    /// <summary>The connected peers, and whether each supports lanes or needs full blocks.</summary>
    /// <remarks>A lane starts once the peer accepts it. Otherwise its watermarks would claim batches that it has discarded.</remarks>
    internal IReadOnlyDictionary<ReplicaId, PeerLanes> Connected => Links
        .Where(link => link is { IsUp: true, HasOurProof: true })
        .ToDictionary(link => link.Address.Replica, link => link.Features.HasFlag(LinkFeatures.Lanes) ? PeerLanes.Reads : PeerLanes.Whole);

    internal IEnumerable<ReplicaId> Lost => Links.Where(link => link.IsDisconnected || link.IsForeign).Select(link => link.Address.Replica);

    /// <summary>
    /// Whether the sender is authenticated and its token, if required, matches. A peer in another history may only send the ends of epochs,
    /// and ask for them. Signatures are verified elsewhere. <see cref="Hello"/> and <see cref="LinkProof"/> bypass this check.
    /// </summary>
    public bool Accepts(PeerMessage message) =>
        Find(message.From) is { Proven: true } link && (message.LinkToken is not { } token || token == link.Expected)
        && (!link.IsForeign || message is ProtocolMessage { Message: EpochEnd or Inquiry { Floor.Number: 0 } });
}

/// <summary>Notification sent on subscription and whenever a link changes.</summary>
/// <param name="Peers">The current links.</param>
internal sealed record PeersChanged(PeersSnapshot Peers)
{
    /// <summary>The peer that is next to be resent this replica's certificates; null on a link change.</summary>
    internal ReplicaId? NextResend { get; init; }

    /// <summary>The peers that are now to be shown which history is this node's, because they have not named it.</summary>
    internal IReadOnlyList<ReplicaId> ToShowHistory { get; init; } = [];

    /// <summary>Authenticated peers that may lack certificates.</summary>
    internal IEnumerable<ReplicaId> ToCatchUp(PeersSnapshot before) => Peers.Links
        .Where(link => link.IsUp)
        .Where(link => link.Address.Replica == NextResend || IsNew(link.Address.Replica, before))
        .Select(link => link.Address.Replica);

    /// <summary>Whether a link is up that was down, or led to another process.</summary>
    internal bool IsNew(ReplicaId peer, PeersSnapshot before) =>
        Peers.Find(peer) is { IsUp: true } link && (before.Find(peer) is not { IsUp: true } old || old.Expected != link.Expected);
}

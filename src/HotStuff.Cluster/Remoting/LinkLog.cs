using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace HotStuff.Cluster;

/// <summary>
/// Logs one line when a peer connects or disconnects, and why it is not reachable. A message with an address list replaces the peers.
/// </summary>
internal sealed class LinkLog(IEnumerable<Address> peers) : UntypedActor
{
    // Each reason is logged once per outage. A peer can vary the reason, so their number is limited.
    private const int MaxReasons = 4;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, Logged> _peers = peers.ToDictionary(peer => peer, _ => new Logged());

    /// <summary>Props of the actor.</summary>
    /// <param name="peers">The peers; other addresses are untrusted and ignored.</param>
    public static Props Props(IEnumerable<Address> peers) => ActorProps.Of(() => new LinkLog(peers));

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(RemotingLifecycleEvent));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AssociatedEvent { IsInbound: false } connected:
                Changed(connected.RemoteAddress, up: true, "connected");
                break;
            case DisassociatedEvent { IsInbound: false } disconnected:
                Changed(disconnected.RemoteAddress, up: false, "disconnected");
                break;
            case AssociationErrorEvent { IsInbound: false } failed:
                Failed(failed.RemoteAddress, TcpDialer.WhyNot(failed.Cause.GetBaseException()));
                break;
            case IReadOnlyList<Address> peers:
                foreach (var gone in _peers.Keys.Except(peers).ToList())
                    _peers.Remove(gone);
                foreach (var peer in peers)
                    _peers.TryAdd(peer, new Logged());
                break;
            case QuarantinedEvent quarantined when _peers.ContainsKey(quarantined.Address):
                _log.Warning(
                    "peer {0} is quarantined by Akka.Remote: it is unreachable until one side restarts", Short(quarantined.Address));
                break;
        }
    }

    private void Changed(Address peer, bool up, string what)
    {
        if (!_peers.TryGetValue(peer, out var logged) || logged.IsUp == up)
            return;
        _peers[peer] = new Logged { IsUp = up };
        _log.Info("peer {0} {1}", Short(peer), what);
    }

    private void Failed(Address peer, string reason)
    {
        if (!_peers.TryGetValue(peer, out var logged))
            return;
        logged.IsUp = false;
        if (logged.Reasons.Count < MaxReasons && logged.Reasons.Add(reason))
            _log.Info("peer {0} not reachable: {1}", Short(peer), reason);
    }

    private static string Short(Address peer) =>
        PeerGateSetup.Of(Context.System)?.ReplicaAt(peer) is { } replica && NodeOwners.Of(Context.System).Of(replica) is { } owner
            ? $"{peer.Host}:{peer.Port} ({owner})"
            : $"{peer.Host}:{peer.Port}";

    private sealed class Logged
    {
        public bool? IsUp { get; set; }

        public HashSet<string> Reasons { get; } = [];
    }
}

/// <summary>
/// Suppresses Akka.Remote's stack traces for each disconnect, failed attempt and rejection. <see cref="LinkLog"/> writes one line instead.
/// </summary>
internal static class QuietRemoting
{
    /// <summary>Filters by source only, because a message filter would disable the source filters.</summary>
    public static LogFilterSetup Setup { get; } = new LogFilterBuilder()
        .ExcludeSourceContaining("/system/endpointManager")
        .ExcludeSourceContaining("/system/transports")
        // The endpoint manager's second name, and the remote daemon's.
        .ExcludeSourceContaining("remoting")
        // It announces an exit whenever the node leaves the management cluster, although the process keeps running.
        .ExcludeSourceContaining(nameof(CoordinatedShutdown))
        .Build();
}

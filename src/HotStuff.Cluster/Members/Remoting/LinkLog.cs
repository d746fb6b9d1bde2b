using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace HotStuff.Cluster;

/// <summary>Logs one line when a peer connects or disconnects. A message with an address list replaces the peers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LinkLog(IEnumerable<Address> peers) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, bool?> _up = peers.ToDictionary(peer => peer, _ => (bool?)null);

    /// <summary>Props of the actor.</summary>
    /// <param name="peers">The peers; other addresses are untrusted and ignored.</param>
    public static Props Props(IEnumerable<Address> peers) => Akka.Actor.Props.Create(() => new LinkLog(peers));

    /// <inheritdoc/>
    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(RemotingLifecycleEvent));

    /// <inheritdoc/>
    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <inheritdoc/>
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
                Changed(failed.RemoteAddress, up: false, "not reachable");
                break;
            case IReadOnlyList<Address> peers:
                foreach (var gone in _up.Keys.Except(peers).ToList())
                    _up.Remove(gone);
                foreach (var peer in peers)
                    _up.TryAdd(peer, null);
                break;
            case QuarantinedEvent quarantined when _up.ContainsKey(quarantined.Address):
                _log.Warning(
                    "peer {0} is quarantined by Akka.Remote: it is unreachable until one side restarts", Short(quarantined.Address));
                break;
        }
    }

    private void Changed(Address peer, bool up, string what)
    {
        if (!_up.TryGetValue(peer, out var before) || before == up)
            return;
        _up[peer] = up;
        _log.Info("peer {0} {1}", Short(peer), what);
    }

    private static string Short(Address peer) =>
        PeerGateSetup.Of(Context.System)?.ReplicaAt(peer) is { } replica && NodeOwners.Of(Context.System).Of(replica) is { } owner
            ? $"{peer.Host}:{peer.Port} ({owner})"
            : $"{peer.Host}:{peer.Port}";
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
        .Build();
}

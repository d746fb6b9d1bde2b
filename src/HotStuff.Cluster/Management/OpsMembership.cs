using Akka.Actor;
using Akka.Configuration;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>A replica's membership in the management cluster, which it may leave and join again. Thread-safe.</summary>
internal sealed class OpsMembership(
    NodeSettings settings, ReplicaId self, NodeEpochs epochs, IReadOnlyList<string>? loggers, Func<bool> isStopping)
{
    private readonly Lock _lock = new();
    private OpsSystem? _ops;

    /// <summary>Null while the replica is not a member.</summary>
    public OpsSystem? Current => _ops is { HasEnded: false } ops ? ops : null;

    /// <summary>Null if the replica may join. An observer may not, because any member can remove the others.</summary>
    public string? WhyNot => epochs.Now.IsObserver ? "it is an observer"
        : !settings.Ops.Enabled ? "hotstuff.ops.enabled is off"
        : isStopping() ? "it is stopping"
        : null;

    /// <summary>Joins and shares the <paramref name="feed"/> actor's frames. False if it is a member already, or may not join.</summary>
    /// <exception cref="SettingsException">The port cannot be bound.</exception>
    public bool Join(IActorRef feed, bool isRejoining = false)
    {
        lock (_lock)
        {
            if (Current is not null || WhyNot is not null)
                return false;
            var address = epochs.Self.Address;
            var validators = epochs.Now.Current.Validators;
            var seeds = validators.Take(2).Select(epochs.Addresses.Present)
                .Select(seed => seed.Address.At(seed.Address.Ports.Ops)).ToList();
            var intervals = IntervalsFor(validators.Count(validator => validator.Address.Host == address.Host));
            var paced = settings with { Ops = settings.Ops with { Akka = settings.Ops.Akka.SafeWithFallback(intervals) } };
            _ops = OpsSystem.Start(
                paced, address.Host, address.Ports.Ops, seeds, loggers, "replica", epochs.Keys.ManagementSecurity, isRejoining);
            _ = _ops.RejoinAsync(() => Join(feed, isRejoining: true));
            _ops.System.ActorOf(FeedExchange.Props(self.Index, () => epochs.Now.Current.NextReplica, feed), "feed");
            return true;
        }
    }

    public async ValueTask LeaveAsync()
    {
        // The lock waits for a system that is being started to rejoin.
        OpsSystem? ops;
        lock (_lock)
            ops = Current;
        if (ops is not null)
            await ops.LeaveAsync();
    }

    /// <summary>
    /// Akka.Cluster's intervals assume a machine for each member. Many members on one host miss heartbeats, and the gossip about that
    /// takes all CPU time.
    /// </summary>
    private static Config IntervalsFor(int membersOnHost) => membersOnHost / 4 is var seconds and > 1
        ? ConfigurationFactory.ParseString($$"""
            akka.cluster {
              gossip-interval = {{seconds}} s
              leader-actions-interval = {{seconds}} s
              pub-sub.gossip-interval = {{seconds}} s
              retry-unsuccessful-join-after = {{2 * seconds}} s
              failure-detector.heartbeat-interval = {{seconds}} s
              failure-detector.acceptable-heartbeat-pause = {{5 * seconds}} s
            }
            """)
        : Config.Empty;
}

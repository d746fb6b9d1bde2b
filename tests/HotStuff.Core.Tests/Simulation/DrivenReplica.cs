using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>The driver of replica r2 of four, without a cluster. A test gives it inputs and reads its effects.</summary>
internal sealed class DrivenReplica
{
    private readonly SimulatedCluster _cluster = new(4, DefaultOptions, protocol: DefaultProtocol);

    /// <param name="spreadAbove">By default every batch is disseminated.</param>
    /// <param name="options">Null for defaults.</param>
    /// <param name="viewsInTimeout">By default no timer is stretched.</param>
    public DrivenReplica(long spreadAbove = 1, ReplicaOptions? options = null, int viewsInTimeout = 0)
    {
        var committee = _cluster.Keys.Committee;
        var replica = new Replica(
            committee, _cluster.Rules, _cluster.Leaders, _cluster.Keys.Signers[2], options ?? DefaultOptions,
            RecoveredState.Fresh(committee.Chain));
        Driver = new ReplicaDriver(replica, new DriverSettings(spreadAbove, viewsInTimeout), new ClockReading(Now, DateTimeOffset.UnixEpoch));
        Handle(new ReplicaEvent.Started());
        Link(PeerLanes.Reads);
    }

    public ReplicaDriver Driver { get; }

    public TimeSpan Now { get; set; }

    /// <summary>All effects so far.</summary>
    public List<Effect> Effects { get; } = [];

    public ImmutableArray<Effect> Handle(ReplicaEvent input)
    {
        var effects = Driver.Handle(input, new ClockReading(Now, DateTimeOffset.UnixEpoch));
        Effects.AddRange(effects);
        return effects;
    }

    /// <summary>Sets the link to r1, the first leader. The other peers read lanes.</summary>
    public void Link(PeerLanes toLeader) => Handle(new ReplicaEvent.LinksChanged(new Dictionary<ReplicaId, PeerLanes>
    {
        [new ReplicaId(0)] = PeerLanes.Reads,
        [new ReplicaId(1)] = toLeader,
        [new ReplicaId(3)] = PeerLanes.Reads,
    }));

    public void Receive(int from, DisseminationMessage message) => Handle(new ReplicaEvent.DisseminationReceived(new ReplicaId(from), message));

    public void Submit(CommandBatch batch, bool isRetry = false) =>
        Handle(new ReplicaEvent.CommandsArrived([batch], IsForwarded: false) { IsRetry = isRetry });

    /// <summary>Lets a quarter of a view timeout pass for each tick of the forwarding timer.</summary>
    public void Tick(int ticks)
    {
        for (var i = 0; i < ticks; i++)
        {
            Now += Driver.Replica.Options.Pacemaker.BaseTimeout / 4;
            Handle(new ReplicaEvent.TimerFired(new TimerKey(TimerKind.Forward, Epoch.Genesis, View.Genesis)));
        }
    }

    /// <summary>Routes effects as if the replica had emitted them.</summary>
    public ImmutableArray<Effect> Emit(params ImmutableArray<Effect> effects)
    {
        Driver.Intercept = (_, _) => effects;
        var routed = Handle(new ReplicaEvent.CommandsArrived([], IsForwarded: true));
        Driver.Intercept = (_, own) => own;
        return routed;
    }

    public List<T> SentTo<T>(int peer)
        where T : DisseminationMessage =>
        [.. Effects.OfType<Effect.Disseminate>().Where(sent => sent.To.Index == peer).Select(sent => sent.Message).OfType<T>()];

    public List<Effect.Forward> ForwardsTo(int peer) => [.. Effects.OfType<Effect.Forward>().Where(sent => sent.To.Index == peer)];
}

namespace HotStuff.Simulation;

/// <summary>Fixed runs that show a variant's messages: four replicas, 1 ms latency, one command.</summary>
internal static class Scenarios
{
    private const int Size = 4;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <summary>Scenario names: <c>normal</c> has no faults, <c>view-change</c> a crashed leader.</summary>
    public static IReadOnlyList<string> Names { get; } = ["normal", "view-change"];

    /// <summary>The cluster size.</summary>
    public static int Replicas => Size;

    /// <summary>Traces one of <see cref="Names"/> with one of <see cref="ProtocolRules.Names"/>.</summary>
    public static IReadOnlyList<TraceEvent> Run(string name, string protocol) => name switch
    {
        "normal" => Normal(protocol),
        "view-change" => ViewChange(protocol),
        _ => throw new ArgumentException($"no such scenario: {name}", nameof(name)),
    };

    private static IReadOnlyList<TraceEvent> Normal(string protocol)
    {
        var (cluster, tracer) = Start(protocol);
        tracer.Clear();
        cluster.Submit(new ReplicaId(1), Command());
        cluster.RunUntil(() => cluster.Replicas.All(replica => replica.State.CommandsExecuted > 0), Limit);
        return tracer.Events;
    }

    private static IReadOnlyList<TraceEvent> ViewChange(string protocol)
    {
        var (cluster, tracer) = Start(protocol);
        tracer.Clear();
        cluster.Replicas[1].Crash();
        tracer.Crashed(1, 0);
        // The client has tried all gateways, so all timers run and nothing is forwarded.
        foreach (var replica in cluster.Replicas)
            replica.Advance(new ReplicaEvent.CommandsArrived([Command()], IsForwarded: true));
        var certified = false;
        cluster.Observe += (_, happened, _) => certified |= happened is ReplicaEvent.CertificateFormed;
        cluster.RunUntil(() => certified, Limit);
        cluster.Run(TimeSpan.FromMilliseconds(2));
        return tracer.Events;
    }

    private static (SimulatedCluster Cluster, Tracer Tracer) Start(string protocol)
    {
        var cluster = new SimulatedCluster(Size, protocol: protocol);
        var tracer = new Tracer(cluster);
        cluster.Start();
        cluster.Run(TimeSpan.FromMilliseconds(10));
        return (cluster, tracer);
    }

    private static CommandBatch Command() =>
        CommandBatch.Create(new ClientId(1), 1, [StateMachine.KeyValueCommand.Increment("count"u8, 1)]);
}

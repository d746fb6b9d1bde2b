namespace HotStuff.Simulation;

/// <summary>Longer <see cref="Scenarios"/> for viewing: four replicas, about 10 ms latency, 200 ms base timeout.</summary>
internal static class Demonstration
{
    private const int Commands = 12;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(14);
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(80);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private static readonly ReplicaOptions Options = new()
    {
        Pacemaker = new PacemakerSettings
        {
            BaseTimeout = TimeSpan.FromMilliseconds(200),
            MaxTimeout = TimeSpan.FromMilliseconds(800),
            ComplaintRetry = TimeSpan.FromMilliseconds(40),
            FetchDelay = TimeSpan.FromMilliseconds(20),
            Delta = TimeSpan.FromMilliseconds(24),
        },
    };

    /// <summary>
    /// Runs one of <see cref="Scenarios.Names"/>. In <c>view-change</c> the first leader crashes before proposing and later returns.
    /// <paramref name="watch"/> receives the cluster before it starts.
    /// </summary>
    public static IReadOnlyList<TraceEvent> Run(string name, string protocol, Action<SimulatedCluster> watch)
    {
        var cluster = new SimulatedCluster(Scenarios.Replicas, Options, protocol: protocol)
        {
            // Varied latencies keep arrows from overlapping.
            Latency = envelope => TimeSpan.FromMilliseconds(9 + (((3 * envelope.FromNode) + (5 * envelope.ToNode)) % 4)),
        };
        var tracer = new Tracer(cluster);
        watch(cluster);
        cluster.Start();
        cluster.Run(TimeSpan.FromMilliseconds(30));
        if (name == "normal")
            SubmitAll(cluster, [0, 1, 2, 3], 1, Commands);
        else
            LoseLeader(cluster, tracer);
        cluster.Run(Rest);
        return tracer.Events;
    }

    private static void LoseLeader(SimulatedCluster cluster, Tracer tracer)
    {
        var leader = cluster.Replicas[1];
        leader.Crash();
        tracer.Crashed(leader.Node, 0);
        cluster.Run(TimeSpan.FromMilliseconds(20));
        // The client has no response and retries at all gateways.
        foreach (var replica in cluster.Replicas)
            replica.Advance(new ReplicaEvent.CommandsArrived([Command(1)], IsForwarded: true));
        SubmitAll(cluster, [0, 2, 3], 2, 4);
        cluster.Run(Rest);
        tracer.Started(leader.Node);
        leader.Start();
        cluster.Run(Rest);
        SubmitAll(cluster, [0, 1, 2, 3], 5, Commands);
    }

    private static void SubmitAll(SimulatedCluster cluster, int[] gateways, int first, int last)
    {
        for (var sequence = first; sequence <= last; sequence++)
        {
            cluster.Submit(new ReplicaId(gateways[sequence % gateways.Length]), Command(sequence));
            cluster.Run(Pause);
        }

        cluster.RunUntil(() => cluster.Replicas.All(replica => !replica.IsUp || replica.State.CommandsExecuted >= last), Limit);
    }

    private static CommandBatch Command(int sequence) =>
        CommandBatch.Create(new ClientId(1), sequence, [StateMachine.KeyValueCommand.Increment("count"u8, 1)]);
}

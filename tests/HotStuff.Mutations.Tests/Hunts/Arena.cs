using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>A simulated cluster whose invariants are checked at every step: those of the simulator and those of <see cref="Authenticity"/>.</summary>
internal sealed class Arena
{
    private readonly List<CommandBatch> _sent = [];

    public Arena(string protocol, int size = 4, string leaders = "round-robin", SimulatedKeys? keys = null, ReplicaOptions? options = null)
    {
        Cluster = new SimulatedCluster(
            size, options ?? Quick, keys, protocol: protocol, leaders: committee => LeaderElections.Create(leaders, committee)!)
        {
            // Recovery responses at startup would give replicas the information that a hunt withholds from them.
            Inquires = false,
        };
        Invariants = new Invariants(Cluster);
        _ = new Authenticity(Cluster);
    }

    public static TimeSpan Second { get; } = TimeSpan.FromSeconds(1);

    /// <summary>Short timeouts, so that much happens in little time.</summary>
    public static ReplicaOptions Quick { get; } = DefaultOptions with
    {
        Pacemaker = new PacemakerSettings
        {
            BaseTimeout = Ms(60),
            MaxTimeout = Ms(1_000),
            ComplaintRetry = Ms(40),
            FetchDelay = Ms(10),
            Delta = Ms(10),
        },
        UncommittedBlocks = 64,
    };

    public SimulatedCluster Cluster { get; }

    public Invariants Invariants { get; }

    /// <summary>The honest replicas that are up.</summary>
    public IEnumerable<SimulatedReplica> Honest => Cluster.Replicas.Where(replica => replica is { IsUp: true, Behaviour: null });

    public static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>Submits the client's next command to the given gateways or, if none is given, to all that are up.</summary>
    public void Submit(params int[] gateways)
    {
        _sent.Add(SignedCommands(client: 1, first: _sent.Count + 1));
        Send(_sent[^1], gateways);
    }

    /// <summary>Resubmits all of the client's commands.</summary>
    public void SubmitAgain()
    {
        foreach (var batch in _sent)
            Send(batch, []);
    }

    /// <summary>EventualCommit: all honest replicas that are up execute all commands before the limit.</summary>
    public void RequireCommit(TimeSpan limit)
    {
        if (!Cluster.RunUntil(() => Honest.All(replica => replica.State.CommandsExecuted >= _sent.Count), limit))
        {
            throw new InvariantBrokenException(
                "EventualCommit", $"within {limit}: {string.Join(' ', Honest.Select(replica => $"{replica.Id} {replica.State.CommandsExecuted} of {_sent.Count} in {replica.Status.View}"))}");
        }
    }

    public void Run(TimeSpan time) => Cluster.Run(time);

    private void Send(CommandBatch batch, int[] gateways)
    {
        foreach (var replica in Cluster.Replicas.Where(replica => replica.IsUp && (gateways.Length == 0 || gateways.Contains(replica.Id.Index))).ToList())
            Cluster.Submit(replica.Id, batch);
    }
}

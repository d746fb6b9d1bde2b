using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Replicas that start after a kill while others are slow to answer or down.</summary>
internal static class Recovery
{
    private const int Killed = 0;

    /// <summary>
    /// A replica loses the record of its vote, and the honest one that collected it answers late: a Byzantine leader offers the replica
    /// another block of the same view.
    /// </summary>
    public static void LateAnswer(string protocol)
    {
        // Replica 1 leads view 1; replica 2 collects the votes.
        const int traitor = 1;
        const int witness = 2;
        var cluster = new SimulatedCluster(4, Arena.Quick, protocol: protocol);
        var invariants = new Invariants(cluster);
        cluster.Latency = envelope => Arena.Ms(envelope is { Message: Recollection, FromNode: witness } ? 500 : 1);
        cluster.Start();
        cluster.Run(Arena.Second);
        var killed = cluster.Replicas[Killed];
        var copy = killed.Disk.Copy();
        RestoredCopy.Propose(cluster, traitor, Killed, command: 1);
        cluster.Run(Arena.Ms(4));
        killed.Crash();
        killed.Replace(copy);
        invariants.Forgets(killed);
        killed.Start();
        cluster.Run(Arena.Ms(200));
        RestoredCopy.Propose(cluster, traitor, Killed, command: 2);
        cluster.Run(Arena.Second);
    }

    /// <summary>
    /// Replicas of an idle cluster get new disks at once, as many as can be tolerated: they vote again without any client's help.
    /// </summary>
    public static void NewDisks(string protocol, int count)
    {
        var (cluster, replaced) = Replace(protocol, count);
        if (!cluster.RunUntil(() => replaced.All(replica => replica.Status is { IsRemembering: false, Floor: null }), 30 * Arena.Second))
            throw new InvariantBrokenException("ViewSync", $"{count} replicas with new disks never vote again");
    }

    private static (SimulatedCluster Cluster, IReadOnlyList<SimulatedReplica> Replaced) Replace(string protocol, int count)
    {
        var cluster = new SimulatedCluster(4, Arena.Quick, protocol: protocol);
        var invariants = new Invariants(cluster);
        cluster.Start();
        for (var i = 1; i <= 8; i++)
        {
            cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: i));
            cluster.Run(Arena.Second);
        }

        var replaced = cluster.Replicas.TakeLast(count).ToList();
        foreach (var replica in replaced)
        {
            replica.Crash();
            replica.Replace(new SimulatedDisk(cluster.Keys.Committee.Chain));
            invariants.Forgets(replica);
            replica.Start();
        }

        return (cluster, replaced);
    }

    /// <summary>
    /// The view's leader is down while another replica recovers. The view still changes, long before the recovery is over.
    /// </summary>
    public static void ViewChange(string protocol)
    {
        var arena = new Arena(protocol) { Cluster = { Inquires = true } };
        arena.Cluster.Start();
        arena.Run(Arena.Second);
        arena.Cluster.Replicas[1].Crash();
        arena.Cluster.Replicas[Killed].Crash();
        arena.Cluster.Replicas[Killed].Start();
        arena.Submit();
        arena.Run(Arena.Second);
        if (arena.Honest.Any(replica => replica.View <= new View(1)))
            throw new InvariantBrokenException("ViewSync", "the view of a dead leader lasts as long as another replica recovers");
    }
}

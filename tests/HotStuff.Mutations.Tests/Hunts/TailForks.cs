using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>One Byzantine leader of four withholds the certificate of the last block before its own views.</summary>
internal static class TailForks
{
    private const int ByzantineReplica = 3;

    public static void Run() => Run(new Arena("chained"));

    /// <summary>
    /// The traitor times out early, and one honest replica late, so timeout certificates form without that replica's complaints.
    /// </summary>
    public static void RunInHaste()
    {
        var arena = new Arena("chained");
        arena.Cluster.Replicas[ByzantineReplica].Clock = 2 * SimulatedReplica.RightClock;
        arena.Cluster.Replicas[2].Clock = SimulatedReplica.RightClock / 2;
        Run(arena);
    }

    private static void Run(Arena arena)
    {
        arena.Cluster.Replicas[ByzantineReplica].Behaviour = Behaviours.Create("fork-tail", seed: 1);
        arena.Cluster.Start();
        for (var i = 0; i < 5; i++)
        {
            arena.Submit();
            arena.RequireCommit(20 * Arena.Second);
        }
    }
}

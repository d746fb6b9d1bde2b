using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// One Byzantine leader of four withholds or delays its certificates or proposals. With the leader election of new chains, this delays a
/// single client only a little.
/// </summary>
internal static class Withholders
{
    private const int ByzantineReplica = 2;
    private const int MinCommands = 400;

    public static void Run(string protocol, string behaviour, int? excludedWithin = null)
    {
        var arena = new Arena(protocol, leaders: LeaderElections.Default);
        arena.Cluster.Replicas[ByzantineReplica].Behaviour = Behaviours.Create(behaviour, seed: 1);
        arena.Cluster.Start();
        var (sent, end) = (0, arena.Cluster.Now + (5 * Arena.Second));
        while (arena.Cluster.Now < end)
        {
            arena.Submit(0);
            arena.RequireCommit(20 * Arena.Second);
            sent++;
        }

        if (sent < MinCommands)
            throw new InvariantBrokenException("Service", $"{sent} commands in 5 s");
        var blocks = arena.Cluster.Replicas[0].Committed;
        // Without a takeover the leader would be excluded too, as a slow one, but only after several turns.
        if (blocks.TakeWhile(block => block.Exclusions.All(one => one.Replica.Index != ByzantineReplica)).Count() >= excludedWithin)
            throw new InvariantBrokenException("Service", $"the Byzantine leader is not excluded within {excludedWithin} blocks");
        var libels = blocks.Count(block => block.Exclusions.Any(exclusion => exclusion.Until >= block.View && exclusion.Replica.Index != ByzantineReplica));
        if (libels > blocks.Count / 10)
            throw new InvariantBrokenException("Service", $"{libels} of {blocks.Count} blocks exclude an honest replica");
    }
}

using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// A replica votes for a block of a Byzantine leader, loses its disk, or gets an old copy, and comes back while the view still lasts: the
/// leader offers it another block.
/// </summary>
internal static class RestoredCopy
{
    // The leader of view 1; the votes of view 1 go to replica 2.
    private const int ByzantineReplica = 1;
    private const int Victim = 3;

    public static void Run(string protocol)
    {
        foreach (var empty in (bool[])[true, false])
        {
            foreach (var late in (int[])[0, 2])
                Run(protocol, empty, late);
        }
    }

    private static void Run(string protocol, bool empty, int late)
    {
        // No Arena: it reports any lowered lock as a violation, even after a disk was replaced.
        var cluster = new SimulatedCluster(4, Arena.Quick, protocol: protocol);
        var invariants = new Invariants(cluster);
        var chain = cluster.Keys.Committee.Chain;
        // The replica that holds the vote responds last.
        cluster.Latency = envelope => Arena.Ms(envelope is { Message: Recollection, FromNode: 2 } ? 5 : 1);
        cluster.Start();
        cluster.Run(Arena.Second);
        var victim = cluster.Replicas[Victim];
        var copy = empty ? new SimulatedDisk(chain) : victim.Disk.Copy();
        Propose(cluster, ByzantineReplica, Victim, command: 1);
        cluster.Run(Arena.Ms(4));
        victim.Crash();
        victim.Replace(copy);
        invariants.Forgets(victim);
        victim.Start();
        cluster.Run(Arena.Ms(late));
        Propose(cluster, ByzantineReplica, Victim, command: 2);
        cluster.Run(Arena.Ms(40));
    }

    /// <summary>The leader of view 1 proposes a block of one command to one replica.</summary>
    public static void Propose(SimulatedCluster cluster, int leader, int to, int command)
    {
        var chain = cluster.Keys.Committee.Chain;
        var batch = SignedCommands(client: 1, first: command);
        var block = DefaultBlock(chain, Epoch.Genesis, new View(1), new Height(1), new ReplicaId(leader), Block.GenesisCertificate(chain), [batch]);
        var signature = cluster.Keys.Signers[leader].Sign(SignedBytes.Proposal(chain, block.Epoch, block.View, block.Id));
        cluster.Send(new ReplicaId(leader), new ReplicaId(to), new Proposal(block, null, signature));
    }
}

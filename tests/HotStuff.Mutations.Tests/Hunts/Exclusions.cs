using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// A leader proposes a block that excludes everybody from leading, and a client's command arrives before any other event.
/// </summary>
internal static class Exclusions
{
    public static void OfEverybody()
    {
        // No Arena: this test builds the proposal, so its Authentic check would find that no replica sent it.
        var cluster = new SimulatedCluster(4, Arena.Quick, leaders: committee => new Reputation(committee));
        _ = new Invariants(cluster);
        var leader = new ReplicaId(1);
        foreach (var replica in cluster.Replicas.Where(replica => replica.Id != leader))
            replica.Start();
        var chain = cluster.Keys.Committee.Chain;
        var block = DefaultBlock(
            chain,
            Epoch.Genesis,
            new View(1),
            new Height(1),
            leader,
            Block.GenesisCertificate(chain),
            [],
            [.. cluster.Keys.Committee.Validators.Select(member => new Exclusion(member, new View(1_000), 1))]);
        var signature = cluster.Keys.Signers[leader.Index].Sign(SignedBytes.Proposal(chain, block.Epoch, block.View, block.Id));
        cluster.Send(leader, new ReplicaId(0), new Proposal(block, null, signature));
        cluster.Run(Arena.Ms(5));
        cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: 1));
        if (!cluster.RunUntil(() => cluster.Replicas[0].State.CommandsExecuted > 0, 20 * Arena.Second))
            throw new InvariantBrokenException("EventualCommit", "nobody leads any more");
    }
}

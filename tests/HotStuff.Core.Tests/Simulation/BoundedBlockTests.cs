using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

public class BoundedBlockTests
{
    [Theory]
    [InlineData(2, 2, true)]
    [InlineData(2, 3, false)]
    public void BoundedState_catches_an_oversized_block_from_an_honest_leader(int limit, int commands, bool holds)
    {
        var made = new Fabricated();
        var cluster = new SimulatedCluster(4, new ReplicaOptions { Limits = DefaultOptions.Limits with { MaxBlockCommands = limit } });
        _ = new Invariants(cluster, Judges.Invariants);
        cluster.Start();
        var block = made.Child(made.Genesis, 4, SignedCommands(client: 1, first: 1, count: commands));
        cluster.Replicas[0].Disk.Persist(made.Record with { LastProposal = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic) }, null);

        var broken = Record.Exception(() => cluster.Doing(cluster.Replicas[0], new Effect.Broadcast(new Proposal(block, null, default))));

        Assert.Equal(holds ? null : "BoundedState", (broken as InvariantBrokenException)?.Invariant);
    }
}

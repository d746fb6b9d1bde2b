using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Scenarios that need the statuses of the one-round protocol.</summary>
internal static class OneRound
{
    /// <summary>
    /// The first leader proposes two blocks. One is committed at a single replica, which is then cut off. Of the other replicas, one has
    /// voted for that block, one has not voted, and the leader presents the other block.
    /// </summary>
    public static void TwoBlocks()
    {
        var cluster = new SimulatedCluster(4, Arena.Quick, protocol: "fast", twins: [new ReplicaId(1)]);
        _ = new Invariants(cluster);
        var witness = cluster.Replicas[2];
        cluster.Deliver = envelope => (envelope.FromNode, envelope.ToNode) is (1, 2) or (3, 2) || (envelope.FromNode == 1 && envelope is { ToNode: 3, Message: Proposal });
        cluster.Start();
        foreach (var replica in cluster.Replicas)
            replica.Advance(new ReplicaEvent.CommandsArrived([SignedCommands(client: 1 + replica.Node, first: 1)], IsForwarded: true));
        if (!cluster.RunUntil(() => witness.Committed.Count > 0, Arena.Second))
            throw new InvariantBrokenException("EventualCommit", "the situation did not come about");

        cluster.Deliver = envelope => !new[] { envelope.FromNode, envelope.ToNode }.Intersect([1, 2]).Any();
        cluster.Run(5 * Arena.Second);
        cluster.Deliver = _ => true;
        if (!cluster.RunUntil(() => cluster.Replicas.All(replica => replica.Committed.Count > 2), 20 * Arena.Second))
            throw new InvariantBrokenException("EventualCommit", "not all commit when all hear each other");
    }

    /// <summary>A replica claims in each status that the latest block is from a view that it led itself, and no longer proposes.</summary>
    public static void AnotherView()
    {
        var arena = new Arena("fast");
        arena.Cluster.Replicas[0].Behaviour = new Liar();
        arena.Cluster.Start();
        for (var i = 0; i < 20; i++)
        {
            arena.Submit();
            arena.RequireCommit(20 * Arena.Second);
        }
    }

    private sealed class Liar : IBehaviour
    {
        private static readonly View Led = new(4);
        private Block? _latest;

        public long Acts { get; private set; }

        public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
        {
            if (happened is ReplicaEvent.ProposalReceived received)
                _latest = received.Proposal.Value.Block;
            foreach (var effect in effects)
            {
                if (effect is Effect.Broadcast { Message: Proposal { Block.View: var view } } && view > Led)
                    Acts++;
                else if (effect is Effect.Send { Message: ViewStatus status } send && _latest is { } latest)
                    yield return new Effect.Send(send.To, Lie(self, status, latest.Id));
                else
                    yield return effect;
            }
        }

        private static ViewStatus Lie(ByzantineContext self, ViewStatus status, BlockId block)
        {
            var (chain, epoch) = (self.Committee.Chain, status.Epoch);
            var named = new VotedBlock(Led, block, self.Signer.Replica, self.Signer.Sign(SignedBytes.Proposal(chain, epoch, Led, block)));
            var signature = self.Signer.Sign(SignedBytes.Status(chain, epoch, status.View, named));
            return status with { Signed = new SignedStatus(self.Signer.Replica, named, signature) };
        }
    }
}

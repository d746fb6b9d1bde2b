using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// Byzantine replicas forward commands to keep those of clients waiting. FairShare: one origin's commands cannot take another origin's
/// capacity in the mempool or its share of blocks.
/// </summary>
internal static class Floods
{
    private static readonly HashSet<BatchKey> Nothing = [];
    private static readonly ReplicaId Flooder = new(3);

    public static IReadOnlyDictionary<string, Action> Hunts { get; } = new Dictionary<string, Action>(StringComparer.Ordinal)
    {
        ["room for everybody"] = Room,
        ["shares of a block"] = SharesOfBlock,
        ["captured command"] = Capture,
        ["command as large as a block"] = LargeCommand,
        ["command for one alone"] = OneAlone,
        ["trickle after a burst"] = Trickle,
    };

    private static void Room()
    {
        var mempool = Flooded();
        Require(mempool.Add(EmptyCommands(1, 1), forwardedBy: null), "own clients have no room");
        Require(mempool.Add(EmptyCommands(2, 1), new ReplicaId(1)), "another peer has no room");
    }

    private static void SharesOfBlock()
    {
        var mempool = Flooded();
        var (own, forwarded) = (EmptyCommands(1, 1), EmptyCommands(2, 1));
        mempool.Add(own, forwardedBy: null);
        mempool.Add(forwarded, new ReplicaId(1));
        for (var proposals = 0; proposals < 20; proposals++)
        {
            var block = mempool.Pick(Nothing, 4, 10_000, proposals);
            Require(block.Contains(own) && block.Contains(forwarded), $"block {proposals} orders {string.Join(' ', block)}");
        }
    }

    /// <summary>The flooder hears of a client's command, and forwards it behind all its own before the client's gateway does.</summary>
    private static void Capture()
    {
        var mempool = Flooded(room: 1);
        var command = EmptyCommands(1, 1);
        mempool.Add(command, Flooder);
        mempool.Add(command, forwardedBy: null);
        Require(mempool.Pick(Nothing, 4, 10_000, 0).Contains(command), "the client's command waits for the flooder's");
    }

    private static void LargeCommand()
    {
        var mempool = Flooded();
        var large = EmptyCommands(1, 4);
        mempool.Add(large, new ReplicaId(1));
        var isPicked = Enumerable.Range(0, 20).Any(proposals => mempool.Pick(Nothing, 4, 10_000, proposals).Contains(large));
        Require(isPicked, "20 blocks had no room for the large batch");
    }

    /// <summary>
    /// While all are idle, one replica that does not lead is forwarded a command. It must not give up the view for that: its vote is needed
    /// when a client comes.
    /// </summary>
    private static void OneAlone()
    {
        var arena = new Arena("chained");
        arena.Cluster.Replicas[Flooder.Index].Behaviour = Behaviours.Create("withhold-votes", seed: 1);
        arena.Cluster.Start();
        arena.Submit();
        arena.RequireCommit(20 * Arena.Second);
        arena.Run(Arena.Second);
        var victim = arena.Honest.First(replica => replica.Id != replica.Replica.NextProposer);
        arena.Cluster.Send(Flooder, victim.Id, new Effect.Forward(victim.Id, [EmptyCommands(100, 1)]));
        arena.Run(Arena.Second);
        if (victim.State.CommandsExecuted < 2)
            throw new InvariantBrokenException("EventualCommit", $"{victim.Id} knows of a command that no leader knows");
    }

    /// <summary>A client makes the leader wait for its next batch and never sends it, while other commands keep arriving.</summary>
    private static void Trickle()
    {
        var arena = new Arena(DefaultProtocol);
        arena.Cluster.Start();
        // Leaders wait only once they have measured some views.
        for (var i = 0; i < 10; i++)
        {
            arena.Submit();
            arena.RequireCommit(Arena.Second);
        }

        var state = arena.Cluster.Replicas[0].State;
        // They wait only for a client that has been returning promptly.
        for (var round = 0; round < 4; round++)
        {
            var executed = state.CommandsExecuted + 50;
            arena.Cluster.Submit(Flooder, SignedCommands(100, first: (50 * round) + 1, count: 50));
            arena.Cluster.RunUntil(() => state.CommandsExecuted == executed, Arena.Second);
        }

        var before = state.CommandsExecuted;
        for (var i = 1; i <= 15; i++)
        {
            arena.Cluster.Submit(Flooder, EmptyCommands(100 + i, 1));
            arena.Run(Arena.Ms(2));
        }

        if (state.CommandsExecuted == before)
            throw new InvariantBrokenException("EventualCommit", "the leader has waited for commands for half a view timeout");
    }

    /// <summary>A mempool that the flooder's commands fill completely, or almost.</summary>
    private static Mempool Flooded(int room = 0)
    {
        var mempool = new Mempool(new MempoolBounds(OwnCommands: 10, OwnBytes: 10_000, PeerCommands: 10, PeerBytes: 10_000));
        for (var i = room; i < (room > 0 ? 10 : 20); i++)
            mempool.Add(EmptyCommands(100 + i, 1), Flooder);
        return mempool;
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
            throw new InvariantBrokenException("FairShare", otherwise);
    }
}

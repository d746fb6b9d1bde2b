using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Scenarios without a Byzantine replica, in which a single rule keeps the cluster live or within its bounds.</summary>
internal static class Hardships
{
    public static void OneDead(int size, string protocol, params int[] dead)
    {
        var arena = new Arena(protocol, size);
        foreach (var replica in arena.Cluster.Replicas.Where(replica => !dead.Contains(replica.Node)))
            replica.Start();
        for (var i = 0; i < 5; i++)
        {
            arena.Submit();
            arena.RequireCommit(20 * Arena.Second);
        }
    }

    /// <summary>The leader is dead, and only one replica has received the command.</summary>
    public static void OneGateway()
    {
        var arena = new Arena("chained");
        foreach (var replica in arena.Cluster.Replicas.Where(replica => replica.Node != 1))
            replica.Start();
        arena.Submit(0);
        arena.RequireCommit(20 * Arena.Second);
    }

    /// <summary>Messages take longer than the initial view timeout.</summary>
    public static void SlowNetwork()
    {
        var arena = new Arena("chained");
        arena.Cluster.Latency = _ => 2 * Arena.Quick.Pacemaker.BaseTimeout;
        arena.Cluster.Start();
        arena.Submit();
        arena.RequireCommit(60 * Arena.Second);
    }

    /// <summary>
    /// A replica returns while all others are idle, so it receives nothing except the notice that its peers are connected.
    /// </summary>
    public static void Laggard()
    {
        var arena = new Arena("chained");
        arena.Cluster.Start();
        arena.Cluster.Replicas[3].Crash();
        for (var i = 0; i < 5; i++)
            arena.Submit();
        arena.RequireCommit(20 * Arena.Second);
        arena.Run(20 * Arena.Second);
        arena.Cluster.Replicas[3].Start();
        arena.RequireCommit(20 * Arena.Second);
    }

    /// <summary>
    /// Only two of the three live replicas know of pending work, from a block whose leader has crashed before its vote was delivered.
    /// </summary>
    public static void TroubledMinority()
    {
        var arena = new Arena("chained");
        var cluster = arena.Cluster;
        cluster.Start();
        cluster.Deliver = envelope => envelope.Message is not (Vote or Effect.Forward) && (envelope.Message is not Proposal || envelope.ToNode != 0);
        arena.Submit(1);
        cluster.Replicas[1].Crash();
        cluster.RunUntil(() => cluster.Replicas[3].Status.UncommittedBlocks > 0, Arena.Second);
        cluster.Deliver = _ => true;
        RequireRest(arena, 60 * Arena.Second);
    }

    /// <summary>
    /// A replica without pending commands of its own misses the certificate that commits everything, and no further block follows.
    /// </summary>
    public static void LostCertificate()
    {
        var arena = new Arena("chained");
        var isLost = false;
        arena.Cluster.Deliver = envelope =>
        {
            if (isLost || envelope is not { ToNode: 3, Message: NextView { HighQc.View.Number: > 0 } })
                return true;
            isLost = true;
            return false;
        };
        arena.Cluster.Start();
        arena.Submit(0);
        arena.RequireCommit(20 * Arena.Second);
    }

    /// <summary>All replicas have executed the closing block, and their messages about the epoch's end are lost at first.</summary>
    public static void LostEnds()
    {
        var arena = new Arena("chained");
        var cluster = arena.Cluster;
        cluster.Start();
        cluster.Deliver = envelope => envelope.Message is not EndShare;
        cluster.Submit(new ReplicaId(0), ModelEpochs.Create(cluster.Keys.Committee, [.. cluster.Keys.Committee.Validators], "chained"));
        arena.Run(Arena.Second);
        cluster.Deliver = _ => true;
        arena.Run(Arena.Second);
        if (cluster.Replicas.Any(replica => replica.Epoch.Committee.Epoch != new Epoch(1)))
            throw new InvariantBrokenException("EventualCommit", "the next epoch does not begin");
    }

    /// <summary>A command too large for any block follows one that is executed: it is rejected, and the cluster goes idle.</summary>
    public static void UnfitCommand()
    {
        var arena = new Arena("chained", options: Arena.Quick with { Limits = DefaultOptions.Limits with { MaxBlockCommands = 2 } });
        arena.Cluster.Start();
        arena.Submit();
        arena.RequireCommit(20 * Arena.Second);
        foreach (var replica in arena.Cluster.Replicas)
            arena.Cluster.Submit(replica.Id, SignedCommands(client: 2, first: 1, count: 3));
        RequireRest(arena, 5 * Arena.Second);
    }

    /// <summary>Timeouts that grew while no proposal got through shrink after some commits, so a dead leader is soon replaced.</summary>
    public static void AfterSlowTime()
    {
        var arena = new Arena("chained");
        arena.Cluster.Deliver = envelope => envelope.Message is not Proposal;
        arena.Cluster.Start();
        arena.Submit();
        arena.Run(60 * Arena.Second);
        arena.Cluster.Deliver = _ => true;
        for (var i = 0; i < 5; i++)
        {
            arena.Submit();
            arena.RequireCommit(20 * Arena.Second);
        }

        arena.Cluster.Replicas[arena.Cluster.Replicas[0].Status.Leader.Index].Crash();
        arena.Submit();
        arena.RequireCommit(10 * Arena.Quick.Pacemaker.BaseTimeout);
    }

    /// <summary>A command is resubmitted together with another one.</summary>
    public static void RepeatedCommand()
    {
        var arena = new Arena("chained");
        arena.Cluster.Start();
        arena.Cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: 1));
        arena.Run(Arena.Second);
        arena.Cluster.Submit(new ReplicaId(1), SignedCommands(client: 1, first: 1, count: 2));
        arena.Run(Arena.Second);
        arena.Invariants.CheckExecuted();
    }

    /// <summary>More commands than a replica's mempool holds.</summary>
    public static void Flood()
    {
        var arena = new Arena("chained", options: Arena.Quick with { MempoolCommands = 8 });
        arena.Cluster.Replicas[0].Start();
        for (var i = 0; i < 20; i++)
            arena.Submit(0);
    }

    /// <summary>In view after view, a block of commands reaches only one other replica and is abandoned.</summary>
    public static void ManyLostBlocks()
    {
        var arena = new Arena("chained", options: Arena.Quick with { UncommittedBlocks = 8 });
        arena.Cluster.Deliver = envelope => envelope.Message is not Proposal || envelope.ToNode == (envelope.FromNode + 1) % 4;
        arena.Cluster.Start();
        arena.Submit();
        arena.Run(60 * Arena.Second);
        arena.Cluster.Deliver = _ => true;
        arena.RequireCommit(20 * Arena.Second);
    }

    /// <summary>The invariant Rest: after a while no replica sends any message.</summary>
    private static void RequireRest(Arena arena, TimeSpan time)
    {
        arena.Run(time);
        var said = 0;
        arena.Cluster.Watch += _ => said++;
        arena.Run(time);
        if (said > 0)
            throw new InvariantBrokenException("Rest", $"{said} messages in {time}, for nothing");
    }
}

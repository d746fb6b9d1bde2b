using System.Diagnostics;
using System.Security.Cryptography;
using HotStuff.Client;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>The demo's recovery times.</summary>
/// <param name="Recovery">Latency of a command sent right after the kill.</param>
/// <param name="CatchUp">Time from the restart until the replica caught up.</param>
/// <param name="Killed">The restarted replica.</param>
internal sealed record DemoInterruptions(TimeSpan? Recovery, TimeSpan? CatchUp, ReplicaId? Killed)
{
    /// <summary>Drops the killed replica's baseline, because a restart resets its counters.</summary>
    public IReadOnlyList<NodeStatus?> Surviving(IReadOnlyList<NodeStatus?> before) =>
        [.. before.Select(status => status?.Replica == Killed ? null : status)];
}

/// <summary>The demo's story: a replica is killed after a third of the commands, and restarts once the others have taken over.</summary>
internal sealed class DemoRun(LocalCluster cluster, DemoWorkload workload, ClusterObserver observer, Action<string> log)
{
    /// <summary>The replica whose live page the demo names.</summary>
    public static readonly ReplicaId Watched = new(0);

    private const int MaxLeadersSkipped = 5;

    /// <summary>"leader", "random" or "none".</summary>
    public required string Victim { get; init; }

    /// <summary>Whether the victim returns as a liar. One replica then has both faults, so there are never more than f.</summary>
    public required bool Lies { get; init; }

    public async Task<DemoInterruptions> RunAsync(int requests, CancellationToken cancellationToken)
    {
        log($"clients start to send {requests:N0} commands");
        var work = workload.RunAsync(cancellationToken);
        var interruptions = new DemoInterruptions(null, null, null);
        if (Victim != "none")
        {
            await Task.WhenAny(work, workload.WaitForAsync(requests / 3, cancellationToken)).Unwrap();
            var (killed, recovery) = await KillAsync(cancellationToken);
            interruptions = new DemoInterruptions(recovery, await RestartAsync(killed, cancellationToken), killed);
            if (Lies)
                await CatchAsync(killed, cancellationToken);
        }

        await work;
        // Most behaviours leave no evidence, so this does not wait for any.
        if (cluster.ByzantineReplica is { } byzantine)
            await TryShowEvidenceAsync(byzantine, cancellationToken);
        return interruptions;
    }

    private async Task<(ReplicaId Killed, TimeSpan Recovery)> KillAsync(CancellationToken cancellationToken)
    {
        var (leader, view) = await observer.LeaderAsync(cancellationToken);
        // The page can show the view change only if its own replica survives.
        for (var skipped = 0; Victim == "leader" && leader == Watched && skipped < MaxLeadersSkipped; skipped++)
        {
            await workload.ProbeAsync(cancellationToken);
            (leader, view) = await observer.LeaderAsync(cancellationToken);
        }

        var killed = Victim == "leader" ? leader : new ReplicaId(RandomNumberGenerator.GetInt32(cluster.Genesis.Committee.Size));
        await cluster.KillAsync(killed);
        log($"{killed}, {(killed == leader ? "the leader of" : "a follower in")} view {view.Number}, is killed with SIGKILL");

        var recovery = await workload.ProbeAsync(cancellationToken);
        log($"the others continue, and answer the next command in {recovery.TotalMilliseconds:N0} ms");
        return (killed, recovery);
    }

    private async Task<TimeSpan> RestartAsync(ReplicaId killed, CancellationToken cancellationToken)
    {
        var polling = new Polling(ClusterStart.BoundFor(replicas: 1), cancellationToken) { Replicas = cluster.Genesis.Committee.Size };
        // A replica that has failed may not lead for hundreds of views, so it lies as a voter.
        cluster.Start(killed, Lies ? ["--misbehave", "double-vote"] : []);
        log($"{killed} restarts from its disk{(Lies ? ", now as a liar that votes twice" : "")}");
        while (!(await observer.UpToDateAsync(cancellationToken)).Contains(killed))
        {
            cluster.RequireRunning([killed]);
            await polling.PauseAsync($"{killed} has not caught up");
        }

        log($"{killed} has caught up");
        return polling.Elapsed;
    }

    private async Task CatchAsync(ReplicaId liar, CancellationToken cancellationToken)
    {
        var polling = new Polling(ClusterStart.BoundFor(replicas: 1), cancellationToken) { Replicas = cluster.Genesis.Committee.Size };
        while (!await TryShowEvidenceAsync(liar, cancellationToken))
        {
            cluster.RequireRunning([liar]);
            // The load may be over, and nobody votes on an idle chain.
            await workload.ProbeAsync(cancellationToken);
            await polling.PauseAsync($"no replica has evidence against {liar}");
        }
    }

    private async Task<bool> TryShowEvidenceAsync(ReplicaId liar, CancellationToken cancellationToken)
    {
        if (await observer.FindEvidenceAsync(liar, cancellationToken) is not var (witness, evidence))
            return false;
        var (what, first, second) = evidence switch
        {
            DoubleVote votes => ("votes", votes.First.Statement, votes.Second.Statement),
            DoubleProposal proposals => ("proposals", proposals.First, proposals.Second),
            _ => throw new UnreachableException("only votes and proposals can be verified"),
        };
        log($"{liar} is caught: {witness} holds two {what} that it signed in view {evidence.View.Number}");
        log($"both signatures verify, for the blocks {first.Block} and {second.Block}");
        return true;
    }
}

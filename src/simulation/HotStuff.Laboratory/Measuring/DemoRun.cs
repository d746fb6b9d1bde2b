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

/// <summary>Kills a replica after one third of the commands, and restarts it after two thirds.</summary>
internal sealed class DemoRun(LocalCluster cluster, DemoWorkload workload, ClusterObserver observer, Action<string> log)
{
    /// <summary><paramref name="victim"/> is "leader", "random" or "none".</summary>
    public async Task<DemoInterruptions> RunAsync(int requests, string victim, CancellationToken cancellationToken)
    {
        var work = workload.RunAsync(cancellationToken);
        var interruptions = new DemoInterruptions(null, null, null);
        if (victim != "none")
        {
            await Task.WhenAny(work, workload.WaitForAsync(requests / 3, cancellationToken)).Unwrap();
            var (killed, recovery) = await KillAsync(victim, cancellationToken);
            await Task.WhenAny(work, workload.WaitForAsync(requests * 2 / 3, cancellationToken)).Unwrap();
            interruptions = new DemoInterruptions(recovery, await RestartAsync(killed, cancellationToken), killed);
        }

        await work;
        log($"all {workload.Committed:N0} commands answered");
        return interruptions;
    }

    private async Task<(ReplicaId Killed, TimeSpan Recovery)> KillAsync(string victim, CancellationToken cancellationToken)
    {
        var (leader, view) = await observer.LeaderAsync(cancellationToken);
        var killed = victim == "leader" ? leader : new ReplicaId(RandomNumberGenerator.GetInt32(cluster.Genesis.Committee.Size));
        var processId = cluster.ProcessId(killed);
        await cluster.KillAsync(killed);
        log($"{(killed == leader ? "leader" : "replica")} {killed} (pid {processId}) killed with SIGKILL in view {view.Number}");

        var recovery = await workload.ProbeAsync(cancellationToken);
        var (_, now) = await observer.LeaderAsync(cancellationToken);
        log($"a command sent at that moment is answered after {recovery.TotalMilliseconds:N0} ms, in view {now.Number}");
        return (killed, recovery);
    }

    private async Task<TimeSpan> RestartAsync(ReplicaId killed, CancellationToken cancellationToken)
    {
        var polling = new Polling(Readiness.BoundFor(replicas: 1), cancellationToken);
        cluster.Start(killed);
        log($"{killed} started again, pid {cluster.ProcessId(killed)}");
        while (!(await observer.UpToDateAsync(cancellationToken)).Contains(killed))
        {
            cluster.RequireRunning([killed]);
            await polling.PauseAsync($"{killed} has not caught up");
        }

        var elapsed = polling.Elapsed;
        log($"{killed} has caught up after {elapsed.TotalMilliseconds:N0} ms");
        return elapsed;
    }
}

using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>Moves all wall clocks from one timer of the rules to the next, and runs the cluster only at those moments.</summary>
internal sealed class ClockJumps(ActorCluster cluster)
{
    // Each stop costs some blocks, and a periodic timer could demand millions.
    private const int MaxStops = 1000;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    // A replica that is cut off still has the timers that the others have run.
    private SimulatedNode? MostAdvanced => cluster.Replicas.Select(index => cluster.Find(index))
        .Where(replica => replica.Node is { IsByzantine: false, Node: not null })
        .MaxBy(replica => replica.Status?.Committed.Number)?.Node;

    public void RunUntil(DateTimeOffset end)
    {
        for (var stops = 0; RunDueTimers() is { } next && next < end.ToUnixTimeMilliseconds() && stops < MaxStops; stops++)
            JumpTo(DateTimeOffset.FromUnixTimeMilliseconds(next));
        JumpTo(end);
        _ = RunDueTimers();
    }

    /// <summary>Returns the time of the next timer in Unix milliseconds; null if the cluster cannot run timers.</summary>
    private long? RunDueTimers()
    {
        for (var end = cluster.Now + MaxWait; cluster.Now < end;)
        {
            cluster.Advance(Poll);
            if (MostAdvanced?.TypedMachine is not { } machine)
                return null;
            if (!machine.Due.NeedsTick(cluster.Now, cluster.World.Operator.Current.StateMachineVersion))
                return machine.Due.NextTimer;
        }

        return null;
    }

    private void JumpTo(DateTimeOffset time)
    {
        if (time > cluster.Now)
            cluster.Change($"all clocks jump to {time:O}", () => cluster.World.Network.Jump += time - cluster.Now);
    }
}

namespace HotStuff.Simulation.Tests;

/// <summary>A client with one command in flight at a time, so its latency shows the delays that leaders cause.</summary>
internal sealed class LoneClient(SimulatedCluster cluster, SimulatedReplica gateway)
{
    private long _sent;

    /// <summary>How many commands have run.</summary>
    public long Answered => gateway.State.CommandsExecuted;

    /// <summary>The longest time that a command took.</summary>
    public TimeSpan LongestWait { get; private set; }

    /// <summary>Submits commands for the given duration.</summary>
    public void Run(TimeSpan duration)
    {
        var end = cluster.Now + duration;
        while (cluster.Now < end)
        {
            var since = cluster.Now;
            if (_sent == Answered)
                cluster.Submit(gateway.Id, SignedCommands(client: 1, first: ++_sent));
            cluster.RunUntil(() => Answered == _sent, end - since);
            if (cluster.Now - since > LongestWait)
                LongestWait = cluster.Now - since;
        }
    }
}

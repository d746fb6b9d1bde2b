using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>Ends a run under steady load if late leaders are its only lasting fault, and bounds the time lost to them.</summary>
internal static class WorldPace
{
    private const int Client = 1_000_000;

    // Two of the slowest views after GST, in minimum message delays per phase.
    private const int FreeDelays = 8;

    public static void Check(World world, TimeSpan limit)
    {
        var (cluster, plan, epoch) = (world.Cluster, world.Plan, world.Cluster.Latest);
        var validators = cluster.Replicas.Where(replica => epoch.Committee.Contains(replica.Id)).ToList();
        var honest = validators.FindAll(replica => replica.Behaviour is null);
        if (!epoch.Leaders.AllowsTakeover || honest.Count == validators.Count || plan.Faults.Any(MayCostTime))
            return;

        var free = FreeDelays * epoch.Rules.Phases.Count * plan.Delay;
        var lost = new LostTime(epoch.Committee, cluster.Options.Pacemaker.BaseTimeout, free);
        cluster.Executed += (replica, block, _) =>
        {
            if (replica.Behaviour is null)
                lost.Committed(block.Height, cluster.Now);
        };
        var (client, end) = (new ModelClientSigner(epoch.Committee.Chain, Client), cluster.Now + limit);
        for (var sequence = 1; !lost.IsComplete && cluster.Now < end; sequence++)
        {
            var batch = CommandBatch.Create(epoch.Committee.Chain, client, sequence, new(long.MaxValue), [KeyValueCommand.Noop([])]);
            cluster.Submit(honest[sequence % honest.Count].Id, batch);
            cluster.Run(free / 2);
        }

        if ((lost.IsComplete ? lost.Excess : "the chain stops under load") is { } problem)
            throw new InvariantBrokenException("KeepsPace", problem);
    }

    private static bool MayCostTime(Fault fault) => fault is Fault.Crash { Stays: true } or Fault.ClockSet { IsTolerated: false }
        || (fault is Fault.Byzantine byzantine && !Behaviours.Late.Contains(byzantine.Behaviour));
}

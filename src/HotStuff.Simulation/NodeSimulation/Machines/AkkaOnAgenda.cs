using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using HotStuff.Cluster;
using HotStuff.Network;

namespace HotStuff.NodeSimulation;

/// <summary>Runs each turn of an actor as an event of the current process.</summary>
internal sealed class AgendaExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    private readonly SimulatedProcess _process = SimulatedProcess.Current;

    public override ExecutorService Produce(string id) => new Service(id, _process);

    private sealed class Service(string id, SimulatedProcess process) : ExecutorService(id)
    {
        // No time passes within a turn, so the time that an fsync or a slow state machine takes is spent before it.
        public override void Execute(IRunnable run)
        {
            var machine = process.Machine;
            var delay = Id switch
            {
                ConsensusSystem.WriterDispatcher => machine.DiskDelay,
                ConsensusSystem.ExecutorDispatcher => machine.ExecutorDelay,
                _ => TimeSpan.Zero,
            };
            if (delay == TimeSpan.Zero)
                process.Soon(run.Run);
            else
                process.Schedule(machine.Dice.Between(TimeSpan.Zero, delay), run.Run);
        }

        public override void Shutdown()
        {
        }
    }
}

/// <summary>Akka's scheduler on the clock of the current process.</summary>
internal sealed class AgendaScheduler(Config config, ILoggingAdapter log) : TimerScheduler(config, log, SimulatedProcess.Current.Time);

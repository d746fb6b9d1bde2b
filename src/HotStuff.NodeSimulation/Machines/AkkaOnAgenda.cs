using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using HotStuff.Cluster;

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
                ConsensusSystem.ExecutorDispatcher or ConsensusSystem.DiskExecutorDispatcher => machine.ExecutorDelay,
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
internal sealed class AgendaScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
{
    private readonly TimeProvider _time = SimulatedProcess.Current.Time;

    public override TimeSpan MonotonicClock => _time.GetElapsedTime(0);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) => _ = _time.CreateTimer(
        _ =>
        {
            if (cancelable?.IsCancellationRequested != true)
                action();
        },
        null,
        delay,
        Timeout.InfiniteTimeSpan);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        InternalScheduleOnce(
            initialDelay,
            () =>
            {
                InternalScheduleRepeatedly(interval, interval, action, cancelable);
                action();
            },
            cancelable);
}

using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Reports each executed command to the counters and the traces, on the executor's thread.</summary>
internal sealed class ExecutionObserver(MachineViews machine, RequestCounters? counters, ClientTraces? traces, TimeProvider time)
    : IExecutionObserver
{
    private long _sequence;
    private long _began;

    /// <summary>Observes the commands from now on. Without counters and traces, execution stays unobserved.</summary>
    public static void Attach(ExecutorSetup setup)
    {
        var (counters, traces) = (setup.Counters.Requests, setup.Traces?.OfClients);
        if (counters is not null || traces is not null)
            setup.State.Observer = new ExecutionObserver(setup.State.Inspector.Machine, counters, traces, setup.Time);
        // A timer runs at the start of another request, whose time includes it.
        counters?.Labels.TimerRan = (name, outcome) => counters.Add(name, outcome, TimeSpan.Zero);
    }

    public void Begin(in CommandContext context, long sequence, ReadOnlySpan<byte> command) =>
        (_sequence, _began) = (sequence, time.GetTimestamp());

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) =>
        End(context, command, machine.WasRepeated ? RequestOutcome.Repeated : counters?.Labels.OutcomeOf(result) ?? RequestOutcome.Ok);

    public void Denied(in CommandContext context, ReadOnlySpan<byte> command, string reason) =>
        End(context, command, RequestOutcome.Denied);

    private void End(in CommandContext context, ReadOnlySpan<byte> command, RequestOutcome outcome)
    {
        var name = counters?.Labels.IndexOf(command) ?? 0;
        counters?.Add(name, outcome, time.GetElapsedTime(_began));
        traces?.Executed(context, _sequence, _began, counters?.Labels.Names[name], outcome);
    }
}

using System.Net;

namespace HotStuff.NodeSimulation;

/// <summary>
/// One run of a program on a <see cref="Machine"/>. Its threads, timers and sockets are events on the <see cref="Agenda"/>.
/// </summary>
internal sealed class SimulatedProcess : HostRuntime
{
    private static readonly TimeSpan UsualWait = TimeSpan.FromMicroseconds(60);
    private static readonly TimeSpan LongWait = TimeSpan.FromMilliseconds(3);

    [ThreadStatic]
    private static SimulatedProcess? s_current;

    private readonly Context _context;

    public SimulatedProcess(Machine machine)
    {
        Machine = machine;
        Number = machine.Network.NextProcessNumber();
        Time = new VirtualClock(this);
        _context = new Context(this);
    }

    /// <summary>
    /// The process whose event is running. Akka creates schedulers and executors by their type name, so they cannot be given one.
    /// </summary>
    public static SimulatedProcess Current => s_current ?? throw new InvalidOperationException("No simulated process is running.");

    public Machine Machine { get; }

    public int Number { get; }

    public bool IsDead { get; private set; }

    public TimeSpan PausedUntil { get; set; }

    public override TimeProvider Time { get; }

    public override int Cores => 2;

    private Dice Dice => Machine.Dice;

    public void Schedule(TimeSpan after, Action action) => Machine.Agenda.Schedule(after, action, this);

    /// <summary>
    /// Schedules an action after the random time that a thread takes to get its turn. This decides the order of concurrent work.
    /// </summary>
    public void Soon(Action action) => Schedule(Dice.Between(TimeSpan.Zero, Dice.Chance(10) ? LongWait : UsualWait), action);

    /// <summary>Runs an action as this process, so that its async methods continue on the agenda.</summary>
    public void Execute(Action action)
    {
        var (process, context) = (s_current, SynchronizationContext.Current);
        s_current = this;
        SynchronizationContext.SetSynchronizationContext(_context);
        try
        {
            action();
        }
        catch (Exception) when (IsDead)
        {
            // The process was killed in the middle of this action.
        }
        finally
        {
            s_current = process;
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>Ends the process at once. Its peers see their connections close, unless the machine is off.</summary>
    public void Kill()
    {
        IsDead = true;
        Machine.Network.Release(this);
    }

    public override void FillRandom(Span<byte> bytes)
    {
        foreach (ref var one in bytes)
            one = (byte)Dice.Next();
    }

    public override Task Run(Func<Task> work)
    {
        var ended = new TaskCompletionSource();
        Soon(() => _ = RunAsync());
        return ended.Task;

        async Task RunAsync()
        {
            try
            {
                await work();
                ended.SetResult();
            }
            catch (Exception exception)
            {
                ended.SetException(exception);
            }
        }
    }

    public override async Task RunBlocking(Action work)
    {
        await Delay(Dice.Between(TimeSpan.Zero, Machine.DiskDelay));
        work();
    }

    public override void Queue(IThreadPoolWorkItem work) => Soon(work.Execute);

    public override void ForEach(int count, Action<int> action)
    {
        foreach (var index in Dice.Some(count, count))
            action(index);
    }

    public override IWorker CreateWorker(string name, Action<Exception> failed) => new SimulatedWorker(this, failed);

    public override Task CancelAsync(CancellationTokenSource source) => Run(() =>
    {
        try
        {
            source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The real method marks the source at once, so a caller may dispose it without waiting.
        }

        return Task.CompletedTask;
    });

    public override async Task Relay(Task task) => await task;

    public override async Task<T> Relay<T>(Task<T> task) => await task;

    public override Task<Stream> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        Machine.Network.ConnectAsync(this, new IPEndPoint(IPAddress.Parse(host), port), cancellation);

    public override Task<IListener> ListenAsync(string host, int port, CancellationToken cancellation) =>
        Task.FromResult(Machine.Network.Listen(this, port));

    public override void Reached(RarePath path) => Machine.Reached(path);

    public Task Delay(TimeSpan duration) => Task.Delay(duration, Time, CancellationToken.None);

    private sealed class Context(SimulatedProcess process) : OwnContext
    {
        // No random wait: a call from another thread must only be recorded, and must not use the dice.
        public override void Post(SendOrPostCallback d, object? state) => process.Schedule(TimeSpan.Zero, () => d(state));
    }
}

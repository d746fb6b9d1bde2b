using HotStuff.Simulation;

namespace HotStuff.Client.Tests.Worlds;

/// <summary>Puts timers and the continuations of async methods on the event queue of a simulated cluster.</summary>
internal sealed class VirtualTime(SimulatedCluster cluster) : TimeProvider
{
    private readonly int _thread = Environment.CurrentManagedThreadId;

    /// <summary>Stack of a call from another thread, after which the run cannot be replayed; null without such a call.</summary>
    public string? Stray { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => cluster.Now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Runs an action without a synchronization context, so that .NET runs its own continuations inline.</summary>
    public void Schedule(TimeSpan after, Action action)
    {
        if (Environment.CurrentManagedThreadId == _thread)
            cluster.Schedule(after, action);
        else
            Stray = Environment.StackTrace;
    }

    public Task Start(Func<Task> work)
    {
        var started = new TaskCompletionSource<Task>();
        new Context(this).Post(_ => started.SetResult(work()), null);
        return started.Task.Unwrap();
    }

    private sealed class Context(VirtualTime time) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => time.Schedule(TimeSpan.Zero, () =>
        {
            SetSynchronizationContext(this);
            d(state);
            SetSynchronizationContext(null);
        });
    }

    private sealed class Timer(VirtualTime time, Action fire) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan)
                time.Schedule(dueTime, Fire);
            return true;

            void Fire()
            {
                if (version == _version && Change(period, period))
                    fire();
            }
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

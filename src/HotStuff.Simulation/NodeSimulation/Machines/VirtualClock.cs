namespace HotStuff.NodeSimulation;

/// <summary>The clocks and timers of a process, in virtual time.</summary>
internal sealed class VirtualClock(SimulatedProcess process) : TimeProvider
{
    /// <summary>The true time at the start of every run.</summary>
    public static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // A real machine has been up for a while, and some code takes the timestamp 0 to mean never.
    private static readonly TimeSpan Uptime = TimeSpan.FromHours(1);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private Machine Machine => process.Machine;

    public override long GetTimestamp() => (Uptime + (Machine.Agenda.Now * Machine.ClockRate)).Ticks;

    public override DateTimeOffset GetUtcNow() => Start + Machine.Agenda.Now + Machine.Network.Jump + Machine.ClockOffset;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(process, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class VirtualTimer(SimulatedProcess process, Action fire) : ITimer
    {
        private int _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan)
                process.Schedule((dueTime / process.Machine.ClockRate) + TimeSpan.FromTicks(1), Fire);
            return true;

            void Fire()
            {
                if (version != _version)
                    return;
                Change(period == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : period, period);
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

namespace HotStuff.NodeSimulation;

/// <summary>The event queue of a run. It runs everything that happens on one thread, in the order of virtual time.</summary>
internal sealed class Agenda
{
    private readonly PriorityQueue<(SimulatedProcess? Owner, Action Action), (long Time, long Order)> _events = new();
    private int _thread = Environment.CurrentManagedThreadId;
    private long _order;
    private volatile string? _stray;

    public TimeSpan Now { get; private set; }

    public long Events { get; private set; }

    /// <summary>A hash of the time and owner of every event, and of everything passed to <see cref="Mix"/>.</summary>
    public ulong Fingerprint { get; private set; }

    /// <summary>The stack of a call from another thread, after which the run cannot be replayed; null without such a call.</summary>
    public string? Stray => _stray;

    /// <summary>Schedules an action. An owner's actions wait while it is paused, and are dropped when it has died.</summary>
    public void Schedule(TimeSpan after, Action action, SimulatedProcess? owner = null)
    {
        // The finalizers of a dead process's objects may still cancel its timers, on their own thread.
        if (owner is { IsDead: true })
            return;
        if (Environment.CurrentManagedThreadId == _thread)
            _events.Enqueue((owner, action), ((Now + after).Ticks, _order++));
        else
            _stray ??= Environment.StackTrace;
    }

    /// <summary>Continues the run on the calling thread, as an async test does after an await.</summary>
    public void MoveToCurrentThread() => _thread = Environment.CurrentManagedThreadId;

    public void Mix(ulong value) => Fingerprint = Dice.Mix(Fingerprint + value + 1);

    /// <summary>Runs the next event; false if there is none up to that time.</summary>
    public bool RunNext(TimeSpan until)
    {
        if (!_events.TryPeek(out var next, out var at) || at.Time > until.Ticks)
        {
            Now = until;
            return false;
        }

        _events.Dequeue();
        Now = TimeSpan.FromTicks(at.Time);
        if (next.Owner is { IsDead: true })
            return true;
        if (next.Owner?.PausedUntil > Now)
        {
            Schedule(next.Owner.PausedUntil - Now, next.Action, next.Owner);
            return true;
        }

        Events++;
        Mix((ulong)at.Time ^ ((ulong)(next.Owner?.Number ?? 0) << 48));
        if (next.Owner is null)
            next.Action();
        else
            next.Owner.Execute(next.Action);
        return true;
    }
}

namespace HotStuff.StateMachine;

/// <summary>
/// The most table operations of a single request, by the index of its name, in the current and the previous hour of block time. Not
/// replicated. Only the executor writes, and any thread may read.
/// </summary>
internal sealed class OperationPeaks(int names)
{
    private volatile Window _window = new(Hour: 0, Budget: null, new long[names], new long[names]);

    /// <summary>The budget of the last request; null if it had none.</summary>
    public long? Budget => _window.Budget;

    public long Of(int name)
    {
        var window = _window;
        return Math.Max(Volatile.Read(ref window.Current[name]), window.Previous[name]);
    }

    public void Add(int name, long operations, long? budget, long unixMilliseconds)
    {
        var (window, hour) = (_window, unixMilliseconds / TimeSpan.MillisecondsPerHour);
        if (hour != window.Hour)
            _window = window = new(hour, budget, new long[names], hour == window.Hour + 1 ? window.Current : new long[names]);
        else if (budget != window.Budget)
            _window = window with { Budget = budget };
        if (operations > window.Current[name])
            Volatile.Write(ref window.Current[name], operations);
    }

    private sealed record Window(long Hour, long? Budget, long[] Current, long[] Previous);
}

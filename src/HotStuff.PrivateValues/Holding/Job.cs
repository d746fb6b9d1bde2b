namespace HotStuff.PrivateValues;

/// <summary>Background work of which one run is in flight at most. After a problem it pauses, for longer each time.</summary>
/// <param name="run">Returns a problem, or null.</param>
/// <param name="maxPause">The longest pause.</param>
/// <param name="runtime">The clock and the threads.</param>
internal sealed class Job(Func<CancellationToken, Task<string?>> run, TimeSpan maxPause, HostRuntime runtime)
{
    /// <summary>The result of a run that must be repeated, and whose problem is reported elsewhere.</summary>
    public const string Again = "";

    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(500);

    private volatile Trouble? _trouble;

    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>The problem of the last run, and the timestamp since which each run has had one.</summary>
    public Trouble? Trouble => _trouble;

    /// <summary>Starts a run, unless one is in flight, or the job pauses and the caller is patient.</summary>
    public void Start(bool isPatient, CancellationToken stopping)
    {
        if (Running.IsCompleted && !(isPatient && _trouble is { } last && runtime.Time.GetElapsedTime(last.At) < PauseAfter(last)))
            Running = runtime.Run(() => RunAsync(stopping));
    }

    /// <summary>Forgets the problem, because nothing is left to do.</summary>
    public void Settle() => _trouble = null;

    private TimeSpan PauseAfter(Trouble last) =>
        TimeSpan.FromTicks(Math.Clamp(runtime.Time.GetElapsedTime(last.Since, last.At).Ticks / 2, MinPause.Ticks, maxPause.Ticks));

    private async Task RunAsync(CancellationToken stopping)
    {
        string? problem;
        try
        {
            problem = await run(stopping);
        }
        catch (Exception failure)
        {
            // Nothing that another member does may stop the host, which also runs a replica.
            problem = failure is HotStuffException || FileErrors.Is(failure) ? FileErrors.Describe(failure) : $"{failure.GetType()}";
        }

        var now = runtime.Time.GetTimestamp();
        _trouble = problem is null ? null : new Trouble(problem, _trouble?.Since ?? now, now);
    }
}

/// <summary>A problem, with the timestamps of its first and its latest occurrence.</summary>
internal sealed record Trouble(string Problem, long Since, long At);

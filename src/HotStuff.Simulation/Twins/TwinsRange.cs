using System.Diagnostics;

namespace HotStuff.Simulation;

/// <summary>
/// Runs Twins scenarios in parallel, numbered from <paramref name="first"/>. A number is a stable index in the exhaustive set, or a
/// sample's seed.
/// </summary>
internal sealed class TwinsRange(IReadOnlyList<TwinsScenario> scenarios, long first, string protocol) : ISimulatedRange
{
    private long _done;
    private long _violated;

    public long Count => scenarios.Count;

    public long Done => Interlocked.Read(ref _done);

    public long Violated => Interlocked.Read(ref _violated);

    /// <summary>Runs them all.</summary>
    /// <exception cref="OperationCanceledException">The run was cancelled.</exception>
    public TwinsRangeResult Run(CancellationToken cancellationToken = default)
    {
        var start = Stopwatch.GetTimestamp();
        var violations = new SortedDictionary<long, TwinsResult>();
        var gate = new Lock();
        var (steps, commits, ended) = (0L, 0L, 0L);
        Parallel.For(0, scenarios.Count, new ParallelOptions { CancellationToken = cancellationToken }, i =>
        {
            var result = TwinsRun.Run(scenarios[i], protocol);
            Interlocked.Add(ref steps, result.Steps);
            Interlocked.Add(ref commits, result.Commits);
            Interlocked.Add(ref ended, result.ReachedEnd ? 1 : 0);
            Interlocked.Increment(ref _done);
            if (result.Violation is null)
                return;
            Interlocked.Increment(ref _violated);
            lock (gate)
                violations.Add(first + i, result);
        });
        return new TwinsRangeResult(Count, steps, commits, ended, violations, Stopwatch.GetElapsedTime(start));
    }
}

/// <summary>Totals of many scenarios.</summary>
/// <param name="Scenarios">Scenarios run.</param>
/// <param name="Steps">Events handled and checked.</param>
/// <param name="Commits">Sum of the longest committed chains.</param>
/// <param name="ReachedEnd">Scenarios that completed all rounds.</param>
/// <param name="Violations">Failed scenarios by number.</param>
/// <param name="Duration">Elapsed time.</param>
internal sealed record TwinsRangeResult(
    long Scenarios, long Steps, long Commits, long ReachedEnd, IReadOnlyDictionary<long, TwinsResult> Violations, TimeSpan Duration);

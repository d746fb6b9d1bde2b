using System.Diagnostics;

namespace HotStuff.Simulation;

/// <summary>Runs many seeds in parallel. Results are independent of the core count.</summary>
internal sealed class SeedRange : ISimulatedRange
{
    private readonly WorldSpec _spec;
    private readonly long _first;
    private readonly long _last;
    private long _done;
    private long _violated;

    /// <summary>The seeds <paramref name="first"/> to <paramref name="last"/>, both included.</summary>
    public SeedRange(WorldSpec spec, long first, long last)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(first);
        ArgumentOutOfRangeException.ThrowIfLessThan(last, first);
        _spec = spec;
        _first = first;
        _last = last;
    }

    public long Count => _last - _first + 1;

    public long Done => Interlocked.Read(ref _done);

    public long Violated => Interlocked.Read(ref _violated);

    /// <summary>Runs them all.</summary>
    /// <exception cref="OperationCanceledException">The run was cancelled.</exception>
    public SeedRangeResult Run(int threads = -1, CancellationToken cancellationToken = default)
    {
        var start = Stopwatch.GetTimestamp();
        var processor = Environment.CpuUsage.TotalTime;
        var total = new WorldCounters();
        var violations = new SortedDictionary<long, Violation>();
        var gate = new Lock();
        var options = new ParallelOptions { MaxDegreeOfParallelism = threads, CancellationToken = cancellationToken };
        Parallel.For(
            _first,
            _last + 1,
            options,
            () => new WorldCounters(),
            (seed, _, counters) =>
            {
                var result = World.Run(Planner.Draw((ulong)seed, _spec));
                counters.Add(result.Counters);
                Interlocked.Increment(ref _done);
                if (result.Violation is { } violation)
                {
                    Interlocked.Increment(ref _violated);
                    lock (gate)
                        violations.Add(seed, violation);
                }

                return counters;
            },
            counters =>
            {
                lock (gate)
                    total.Add(counters);
            });
        return new SeedRangeResult(Count, total, violations, Stopwatch.GetElapsedTime(start), Environment.CpuUsage.TotalTime - processor);
    }
}

/// <summary>Totals of many simulation runs.</summary>
/// <param name="Seeds">Seeds run.</param>
/// <param name="Counters">Combined counters.</param>
/// <param name="Violations">Violations by seed.</param>
/// <param name="Duration">Elapsed time.</param>
/// <param name="ProcessorTime">Process CPU time.</param>
internal sealed record SeedRangeResult(
    long Seeds, WorldCounters Counters, IReadOnlyDictionary<long, Violation> Violations, TimeSpan Duration, TimeSpan ProcessorTime);

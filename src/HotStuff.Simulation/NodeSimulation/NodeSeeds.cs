using HotStuff.Simulation;

namespace HotStuff.NodeSimulation;

/// <summary>Runs a range of seeds on all cores, each seed on one thread.</summary>
internal sealed class NodeSeeds(NodeSpec spec, long first, long last) : ISimulatedRange
{
    /// <summary>From this many seeds with all faults, every <see cref="RarePath"/> is expected to be reached.</summary>
    public const int SeedsForAllPaths = 2000;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<long, NodeRun> _failed = [];
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private long _started;
    private long _done;
    private long _violated;

    public static IReadOnlyList<string> RarePaths { get; } = Enum.GetNames<RarePath>();

    public long Count => last - first + 1;

    public long Done => Interlocked.Read(ref _done);

    public long Violated => Interlocked.Read(ref _violated);

    /// <summary>Whether to start no further seed after a violation.</summary>
    public bool StopsAtViolation { get; init; }

    /// <summary>Called for a run with a violation as soon as it ends, one call at a time.</summary>
    public Action<NodeRun>? OnViolation { get; init; }

    /// <summary>The runs with a violation, by seed.</summary>
    public IReadOnlyCollection<NodeRun> Failed => _failed.Values;

    /// <summary>The sums of <see cref="NodeRun.Counts"/>.</summary>
    public IReadOnlyDictionary<string, long> Counts => _counts;

    public IEnumerable<string> PathsNotReached => RarePaths.Where(path => !_counts.ContainsKey(path));

    public TimeSpan VirtualTime { get; private set; }

    /// <summary>Combines the fingerprints of all runs, in any order.</summary>
    public ulong Fingerprint { get; private set; }

    public void Run(CancellationToken cancellation)
    {
        HostRuntime.Default.ForEach(HostRuntime.Default.Cores, _ =>
        {
            while (!cancellation.IsCancellationRequested && !(StopsAtViolation && Violated > 0)
                && Interlocked.Increment(ref _started) is var number && number <= Count)
            {
                Add(NodeWorld.Run(first + number - 1, spec));
            }
        });
        cancellation.ThrowIfCancellationRequested();
    }

    private void Add(NodeRun run)
    {
        lock (_gate)
        {
            foreach (var (name, count) in run.Counts)
                _counts[name] = _counts.GetValueOrDefault(name) + count;
            VirtualTime += run.Duration;
            Fingerprint ^= run.Fingerprint;
            if (run.Violation is not null)
            {
                _failed.Add(run.Seed, run);
                Interlocked.Increment(ref _violated);
                OnViolation?.Invoke(run);
            }

            Interlocked.Increment(ref _done);
        }
    }
}

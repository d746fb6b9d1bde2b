namespace HotStuff.NodeSimulation;

/// <summary>What all seeds of a search have in common. The seed decides the rest.</summary>
internal sealed record NodeSpec
{
    /// <summary>The default <see cref="Faults"/>, and those that replace a seed's whole plan and so suit no scenario.</summary>
    public static IReadOnlyList<string> AllFaults { get; } = [.. NodeFaults.Names, NarrowPlan.Fault, ValuePlan.Fault];

    /// <summary>The protocol variant; null lets the seed choose.</summary>
    public string? Protocol { get; init; }

    /// <summary>The number of founders; null lets the seed choose four or, less often, seven.</summary>
    public int? Replicas { get; init; } = 4;

    /// <summary>The kinds of faults that a seed may choose from.</summary>
    public IReadOnlyCollection<string> Faults { get; init; } = NodeFaults.Names;

    /// <summary>The virtual time after the last fault by which a run must be over.</summary>
    public TimeSpan RecoveryBound { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>A user's service; null lets the seed choose the built-in ledger, the key-value store or the event store.</summary>
    public UserService? Service { get; init; }

    /// <summary>For a cluster that a test drives step by step: replaces the seed's choice of a workload.</summary>
    public Func<NodeWorld, Workload>? NewWorkload { get; init; }

    /// <summary>For a scenario: fixes the parts of the plan that its situation needs.</summary>
    public Func<NodePlan, NodePlan> Adjust { get; init; } = plan => plan;

    /// <summary>For a scenario: steps that run beside the clients, and must finish.</summary>
    public Func<NodeWorld, Task>? Script { get; init; }
}

/// <summary>The outcome of one seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Violation">The first check that failed; null if all held.</param>
/// <param name="Trace">The plan, and what happened, one line each. Without tracing it leaves out logs and single requests.</param>
/// <param name="Fingerprint">A hash of all events, which is equal in every run of the seed.</param>
/// <param name="Duration">The virtual time of the run.</param>
/// <param name="Counts">How often each rare path was reached, and other totals, by name.</param>
internal sealed record NodeRun(
    long Seed,
    NodeViolation? Violation,
    IReadOnlyList<string> Trace,
    ulong Fingerprint,
    TimeSpan Duration,
    IReadOnlyDictionary<string, long> Counts);

/// <summary>A failed check. <paramref name="Check"/> is one of <see cref="Checks"/>.</summary>
internal sealed record NodeViolation(string Check, string What, TimeSpan At, Exception? Cause)
{
    public override string ToString() => $"{Check}: {What}";
}

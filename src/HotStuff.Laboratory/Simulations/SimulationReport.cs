namespace HotStuff.Laboratory;

/// <summary>The output of <c>hotstuff simulate --json</c>.</summary>
internal sealed record SimulationReport(
    string Protocol, long Seeds, long Steps, long Commits, IReadOnlyList<ViolationReport> Violations, double Seconds);

/// <summary>A violated invariant, with its seed and step.</summary>
internal sealed record ViolationReport(long Seed, string Invariant, long Step);

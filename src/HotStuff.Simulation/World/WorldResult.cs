namespace HotStuff.Simulation;

/// <summary>A simulation run's outcome.</summary>
/// <param name="Plan">The plan.</param>
/// <param name="Counters">The event counts.</param>
/// <param name="Violation">The violation, or null.</param>
internal sealed record WorldResult(WorldPlan Plan, WorldCounters Counters, Violation? Violation);

/// <summary>An invariant that did not hold.</summary>
/// <param name="Invariant">Its name.</param>
/// <param name="Step">The step number.</param>
/// <param name="At">The virtual time.</param>
/// <param name="Message">The details.</param>
internal sealed record Violation(string Invariant, long Step, TimeSpan At, string Message)
{
    public override string ToString() => $"{Invariant} after {Step} steps, at {Fault.Ms(At)} ms: {Message}";
}

namespace HotStuff.Simulation;

/// <summary>The first response that no linearization explains.</summary>
/// <param name="Impossible">The offending operation.</param>
/// <param name="UnderWay">The other operations pending at that time.</param>
/// <param name="Before">The latest completed operations, in completion order.</param>
/// <param name="States">A sample of the states possible before the response.</param>
internal sealed record LinearizabilityViolation(
    LoggedOperation Impossible,
    IReadOnlyList<LoggedOperation> UnderWay,
    IReadOnlyList<LoggedOperation> Before,
    IReadOnlyList<string> States);

using System.Diagnostics;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>The result, size and duration of a linearizability check.</summary>
internal sealed record LinearizabilityVerdict(int Operations, int Keys, TimeSpan Elapsed, LinearizabilityViolation? Violation)
{
    public bool IsLinearizable => Violation is null;

    public string Summary => $"{Operations:N0} commands on {Keys:N0} keys checked in {Elapsed.TotalSeconds:0.0} s";

    public static LinearizabilityVerdict Of(IReadOnlyList<LoggedOperation> history)
    {
        var start = Stopwatch.GetTimestamp();
        var violation = LinearizabilityChecker.FindViolation(history, new KeyModel(), KeyModel.KeyOf);
        return new LinearizabilityVerdict(
            history.Count,
            history.Select(KeyModel.KeyOf).Distinct(StringComparer.Ordinal).Count(),
            Stopwatch.GetElapsedTime(start),
            violation);
    }

    /// <summary>The offending operations, one per line; empty without a violation.</summary>
    public IEnumerable<string> Lines() => Violation is not { } violation
        ? []
        :
        [
            "The history is not linearizable. The last commands before it went wrong:",
            .. violation.Before.Select(operation => $"  {KeyModel.Describe(operation)}"),
            $"possible values at that point: {string.Join(", ", violation.States)}; in flight were:",
            .. violation.UnderWay.Select(operation => $"  {KeyModel.Describe(operation)}"),
            "and no order of these explains:",
            $"  {KeyModel.Describe(violation.Impossible)}",
        ];
}

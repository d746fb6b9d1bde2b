using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>What became of the workload's commands in all seeds of a <see cref="FaultSimulation"/>.</summary>
/// <remarks>Timers and queries do not count, nor does a retry that gets the stored response.</remarks>
public sealed class FaultSimulationReport
{
    private readonly string _text;

    internal FaultSimulationReport(IReadOnlyDictionary<string, long> counts)
    {
        (Succeeded, var successes) = Sum(counts, CommandTally.Succeeded);
        (Refused, var refusals) = Sum(counts, CommandTally.Refused);
        _text = $"Commands: {Succeeded} succeeded{successes}, {Refused} refused{refusals}.";
    }

    /// <summary>The number of commands that ran and were not refused, even if a fault kept the response from the client.</summary>
    public long Succeeded { get; }

    /// <summary>The number of commands that the state machine refused or denied.</summary>
    public long Refused { get; }

    /// <summary>One line with both numbers, also by command and by reason.</summary>
    public override string ToString() => _text;

    private static (long Total, string Parts) Sum(IReadOnlyDictionary<string, long> counts, string prefix)
    {
        var parts = counts.Where(count => count.Key.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        var texts = parts.Select(part => $"{part.Key[prefix.Length..]}: {part.Value}");
        return (parts.Sum(part => part.Value), parts.Count == 0 ? "" : $" ({string.Join(", ", texts)})");
    }
}

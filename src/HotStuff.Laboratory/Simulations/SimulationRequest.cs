using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>The parsed options of <c>hotstuff simulate</c>.</summary>
internal sealed record SimulationRequest
{
    /// <summary>One of <see cref="ProtocolRules.Names"/>.</summary>
    public required string Protocol { get; init; }

    /// <summary>One of <see cref="LeaderElections.Names"/>; null lets the seed decide.</summary>
    public required string? Leaders { get; init; }

    public required int Replicas { get; init; }

    /// <summary>Which of <see cref="FaultKinds.Names"/> may happen.</summary>
    public required IReadOnlyCollection<string> Faults { get; init; }

    /// <summary>The first seed or Twins scenario number.</summary>
    public required long First { get; init; }

    /// <summary>The last one, inclusive.</summary>
    public required long Last { get; init; }

    /// <summary>Whether the user chose <see cref="First"/> and <see cref="Last"/>.</summary>
    public required bool AreSeedsGiven { get; init; }

    /// <summary>Whether to run Twins scenarios instead of seeded worlds.</summary>
    public required bool Twins { get; init; }

    /// <summary>The fixed scenario that runs instead, one of <see cref="Scenarios.Names"/>; null for none.</summary>
    public required string? Scenario { get; init; }

    /// <summary>The file of the <see cref="SimulationReport"/>; null for none.</summary>
    public required string? ReportFile { get; init; }

    public required RunDisplay Display { get; init; }

    /// <summary>Overrides the protocol's rules.</summary>
    public Func<IProtocolRules>? Rules { get; init; }
}

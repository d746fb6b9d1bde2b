using HotStuff.NodeSimulation;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Seeds of whole nodes, with the faults that each hunt's name lists. <c>hotstuff simulate --nodes</c> is their control.</summary>
internal static class NodeHunts
{
    private const int Seeds = 60;

    private static readonly string[] Faults = ["none", "clients", "upgrade", "liars,reconfigure", "stale"];

    public static IReadOnlyDictionary<string, Action> Searches { get; } =
        Faults.ToDictionary(faults => $"nodes: {faults}", Action (faults) => () => Search(faults), StringComparer.Ordinal);

    private static void Search(string faults)
    {
        // These faults are mild, so the unmodified code recovers at once, and waiting for minutes would only take time.
        var spec = new NodeSpec { Faults = faults.Split(','), RecoveryBound = TimeSpan.FromSeconds(20) };
        for (var seed = 1; seed <= Seeds; seed++)
        {
            if (NodeWorld.Run(seed, spec).Violation is { } violation)
                throw new InvariantBrokenException(violation.Check, $"seed {seed}: {violation.What}");
        }
    }
}

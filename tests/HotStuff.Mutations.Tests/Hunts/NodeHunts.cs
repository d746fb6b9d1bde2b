using HotStuff.NodeSimulation;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>Seeds of whole nodes, with the faults that each hunt's name lists. <c>hotstuff simulate --nodes</c> is their control.</summary>
internal static class NodeHunts
{
    private const int Seeds = 150;

    private static readonly string[] Faults = ["none", "clock", "clients", "upgrade", "moves", "liars,reconfigure"];

    public static IReadOnlyDictionary<string, Action> Searches { get; } =
        Faults.ToDictionary(faults => $"nodes: {faults}", Action (faults) => () => Search(faults), StringComparer.Ordinal);

    private static void Search(string faults)
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            if (NodeWorld.Run(seed, new NodeSpec { Faults = faults.Split(',') }).Violation is { } violation)
                throw new InvariantBrokenException(violation.Check, $"seed {seed}: {violation.What}");
        }
    }
}

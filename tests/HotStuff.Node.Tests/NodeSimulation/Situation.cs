namespace HotStuff.NodeSimulation.Tests;

internal static class Situation
{
    private const int MaxSeeds = 20;

    /// <summary>Runs seeds until one has counted all of these things, and returns it. All checks must hold in every run.</summary>
    public static NodeRun HoldsWith(this NodeSpec spec, params string[] counts)
    {
        for (var seed = 1; ; seed++)
        {
            var run = NodeWorld.Run(seed, spec);
            Assert.True(run.Violation is null, $"seed {seed}: {run.Violation}\n{string.Join('\n', run.Trace.Take(60))}");
            var missing = Array.FindAll(counts, name => run.Counts.GetValueOrDefault(name) == 0);
            if (missing.Length == 0)
                return run;
            Assert.True(seed < MaxSeeds, $"the situation does not occur: the last seed has no {string.Join(", ", missing)}");
        }
    }
}

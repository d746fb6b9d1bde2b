using System.Reflection;

namespace HotStuff.Benchmarks;

/// <summary>The verbs that run clusters of the <c>hotstuff</c> that was built with this program.</summary>
internal static class ClusterCommands
{
    private static readonly CommandEntry[] Entries =
    [
        new("bench", CommandGroup.Test, "Measures throughput and latency, also beside attackers", () => new AttackBenchCommand()),
        new("experiment", CommandGroup.Test, "Runs a series of benchmarks and draws charts", () => new ExperimentCommand()),
        new("chaos", CommandGroup.Test, "Kills, freezes and damages replicas under load", () => new ChaosCommand()),
        new("node", CommandGroup.Run, "Runs a replica that crashes at a write, for chaos", () => new NodeCommand(new CrashOptions())),
    ];

    public static HostCommandLine CommandLine { get; } = new(Entries);

    public static string OwnProgram => ProgramIn(AppContext.BaseDirectory, "HotStuff.Benchmarks");

    public static bool Has(string verb) => Array.Exists(Entries, entry => entry.Name == verb);

    public static Task<int> RunAsync(string[] arguments)
    {
        var folder = typeof(ClusterCommands).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == "ToolFolder").Value!;
        Executable.Tool = ProgramIn(folder, "hotstuff");
        StandardStreams.Prepare();
        return CommandLine.RunAsync(arguments);
    }

    private static string ProgramIn(string folder, string name) =>
        Path.GetFullPath(Path.Combine(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name));
}

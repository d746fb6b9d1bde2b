namespace HotStuff.Laboratory;

/// <summary>The commands that start, test and measure local clusters.</summary>
internal static class LaboratoryCommands
{
    public static IReadOnlyList<CommandEntry> All { get; } =
    [
        new("demo", CommandGroup.Try, "Runs a cluster, kills its leader and catches a liar", () => new DemoCommand()),
        new("up", CommandGroup.Try, "Starts a local cluster in the background", () => new UpCommand()),
        new("down", CommandGroup.Try, "Stops a local cluster", () => new DownCommand()),
        new("supervise", CommandGroup.Try, "Runs one owner's program for up", () => new SuperviseCommand()),
        new("bench", CommandGroup.Test, "Measures throughput and latency", () => new BenchCommand()),
        new("load", CommandGroup.Test, "Runs a client process for bench", () => new LoadCommand()),
        new("simulate", CommandGroup.Test, "Simulates clusters with seeded faults", () => new SimulateCommand()),
        new("replay", CommandGroup.Test, "Checks recorded protocol steps against the proven model", () => new ReplayCommand()),
    ];
}

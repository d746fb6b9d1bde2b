namespace HotStuff.Laboratory;

/// <summary>The commands that start, test and measure local clusters.</summary>
internal static class LaboratoryCommands
{
    public static IReadOnlyList<CommandEntry> All { get; } =
    [
        new("demo", () => new DemoCommand()),
        new("up", () => new UpCommand()),
        new("down", () => new DownCommand()),
        new("bench", () => new BenchCommand()),
        new("load", () => new LoadCommand()),
        new("experiment", () => new ExperimentCommand()),
        new("simulate", () => new SimulateCommand()),
        new("replay", () => new ReplayCommand()),
        new("chaos", () => new ChaosCommand()),
    ];
}

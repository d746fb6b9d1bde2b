using HotStuff.CommandLine;
#if LABORATORY
using HotStuff.Laboratory;
#endif

namespace HotStuff.Host;

internal static class Program
{
    /// <summary>The command line, with the commands that this build includes.</summary>
    public static HostCommandLine CommandLine { get; } = new(
#if LABORATORY
        [.. LaboratoryCommands.All, .. OperatingCommands.Of(() => new TestNodeOptions())]);
#else
        OperatingCommands.Of());
#endif

    public static Task<int> Main(string[] arguments)
    {
        StandardStreams.Prepare();
        return CommandLine.RunAsync(arguments);
    }
}

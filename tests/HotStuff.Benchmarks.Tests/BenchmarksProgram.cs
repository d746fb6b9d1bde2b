namespace HotStuff.Benchmarks.Tests;

/// <summary>Runs the verbs of the program <c>HotStuff.Benchmarks</c> that this build made.</summary>
internal static class BenchmarksProgram
{
    public static string File { get; } =
        TestProcess.ExecutableOf(Path.Combine(Checkout.OutputOf("benchmarks/HotStuff.Benchmarks"), "HotStuff.Benchmarks.dll"));

    public static TestProcess Start(params string[] arguments) => HotStuffProcess.Start(info => info.FileName = File, arguments);

    public static Task<ProcessResult> RunAsync(params string[] arguments) =>
        HotStuffProcess.RunAsync(info => info.FileName = File, Processes.RunBound, arguments);

    /// <summary>For command lines that start no replica.</summary>
    public static Task<ProcessResult> RunInProcessAsync(params string[] arguments) =>
        InProcess.RunAsync(ClusterCommands.CommandLine, arguments);
}

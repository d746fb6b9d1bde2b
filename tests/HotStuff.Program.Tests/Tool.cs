namespace HotStuff.Testing;

/// <summary>
/// Runs a <c>hotstuff</c> command, in a process only if it needs one: starting it costs more than most commands do. Tests of signals,
/// standard input or the environment use <see cref="HotStuffProcess"/>.
/// </summary>
internal static class Tool
{
    // These install the process's logger, or start the program again.
    private static readonly string[] NeedAProcess = ["node", "seed", "signer", "up", "demo", "bench"];

    /// <summary>Runs the command to completion, for at most a minute.</summary>
    public static Task<ProcessResult> RunAsync(params string[] arguments) => RunAsync(TimeSpan.FromMinutes(1), arguments);

    /// <summary>Runs the command to completion, and fails after the timeout.</summary>
    public static Task<ProcessResult> RunAsync(TimeSpan bound, params string[] arguments) => NeedAProcess.Contains(arguments[0])
        ? HotStuffProcess.RunAsync(bound, arguments)
        : Task.Run(() => InProcess.RunAsync(arguments)).WaitAsync(bound);
}

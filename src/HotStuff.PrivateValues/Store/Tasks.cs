using System.Runtime.CompilerServices;

namespace HotStuff.PrivateValues;

internal static class Tasks
{
    /// <summary>Awaits a task without its result or its exception.</summary>
    public static ConfiguredTaskAwaitable Ended(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan timeout, TimeProvider time)
    {
        await task.WaitAsync(timeout, time).Ended();
        return task.IsCompleted;
    }
}

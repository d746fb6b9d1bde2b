using System.Runtime.CompilerServices;

namespace HotStuff.PrivateValues;

internal static class Tasks
{
    /// <summary>Awaits a task without its result or its exception.</summary>
    public static ConfiguredTaskAwaitable Ended(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}

namespace HotStuff;

/// <summary>
/// Keeps a library's work off the scheduler and the synchronization context of its caller. A stopped actor drops its continuations, and a
/// blocked UI thread delays them, so other callers would wait forever for whatever that work holds.
/// </summary>
internal static class CallerContext
{
    private static readonly OwnContext Pool = new();

    /// <summary>
    /// Await this first in every async method that application code can start. The method runs on without a pause, but its later awaits,
    /// and those of everything that it calls, continue on the thread pool.
    /// </summary>
    /// <remarks>
    /// .NET restores the caller's context when an async method yields or returns, so no other kind of method may call this. An async
    /// iterator calls it again after each <c>yield return</c>. Unlike <c>ConfigureAwait(false)</c>, it stays in the node simulator.
    /// </remarks>
    public static ValueTask LeaveAsync()
    {
        var context = SynchronizationContext.Current;
        // An await prefers a synchronization context to the current scheduler, so this hides both.
        if (context is null ? TaskScheduler.Current != TaskScheduler.Default : context is not OwnContext)
            SynchronizationContext.SetSynchronizationContext(Pool);
        return default;
    }
}

/// <summary>A context that belongs to no caller. It posts to the thread pool, unless the node simulator overrides that.</summary>
internal class OwnContext : SynchronizationContext;

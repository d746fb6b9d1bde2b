namespace HotStuff.Testing;

/// <summary>How a caller asks for its continuations.</summary>
public enum CallerKind
{
    /// <summary>A scheduler that drops its work, like that of a stopped actor.</summary>
    Scheduler,

    /// <summary>A synchronization context whose only thread is blocked, like a UI thread that waits for a result.</summary>
    Context,
}

/// <summary>Starts calls for a caller that never runs a continuation.</summary>
public static class StoppedCaller
{
    /// <summary>Returns the call's result. It fails at once if the call gives work to the caller.</summary>
    public static async Task<T> Start<T>(CallerKind kind, Func<Task<T>> call)
    {
        Task<T> started = null!;
        await Start(kind, Task () => started = call());
        return await started;
    }

    /// <inheritdoc cref="Start{T}"/>
    public static async Task Start(CallerKind kind, Func<Task> call)
    {
        var dropped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var start = new Task<Task>(() => CallIn(kind == CallerKind.Context ? new BlockedContext(dropped) : null, call));
        start.RunSynchronously(kind == CallerKind.Scheduler ? new DroppingScheduler(start, dropped) : TaskScheduler.Default);
        var started = await start;
        await Task.WhenAny(started, dropped.Task).Soon();
        Assert.False(dropped.Task.IsCompleted, $"the call left work to its caller ({kind})");
        await started;
    }

    private static Task CallIn(SynchronizationContext? context, Func<Task> call)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(context);
        try
        {
            var started = call();
            Assert.Same(context, SynchronizationContext.Current);
            return started;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private sealed class BlockedContext(TaskCompletionSource dropped) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => dropped.TrySetResult();
    }

    private sealed class DroppingScheduler(Task first, TaskCompletionSource dropped) : TaskScheduler
    {
        protected override IEnumerable<Task> GetScheduledTasks() => [];

        protected override void QueueTask(Task task) => dropped.TrySetResult();

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => task == first && TryExecuteTask(task);
    }
}

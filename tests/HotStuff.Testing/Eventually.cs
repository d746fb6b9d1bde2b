using System.Runtime.CompilerServices;

namespace HotStuff.Testing;

/// <summary>Waits for other threads or processes, and fails after a timeout.</summary>
public static class Eventually
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>The timeout for any operation, generous enough for a busy machine.</summary>
    public static TimeSpan Deadline { get; } = TimeSpan.FromMinutes(2);

    /// <summary>Waits until a condition holds; fails when it does not before the deadline.</summary>
    public static async Task Holds(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "")
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (!await condition())
        {
            Assert.False(deadline.IsCancellationRequested, $"in vain waited for: {what}");
            await Task.Delay(Pause);
        }
    }

    /// <inheritdoc cref="Holds(Func{Task{bool}}, string)"/>
    public static Task Holds(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Holds(() => Task.FromResult(condition()), what);

    /// <summary>
    /// Waits for bulk work, whose duration depends on the machine. It fails only when no new state appears within the deadline, so the
    /// work must have a finite number of states.
    /// </summary>
    public static async Task Reaches<T>(Func<Task<T>> read, Func<T, bool> isDone, string what, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        var (seen, lastProgress) = (new HashSet<T>(), time.GetTimestamp());
        for (var state = await read(); !isDone(state); state = await read())
        {
            if (seen.Add(state))
                lastProgress = time.GetTimestamp();
            Assert.True(time.GetElapsedTime(lastProgress) < Deadline, $"stalled at {state}, waiting for: {what}");
            await Task.Delay(Pause);
        }
    }

    /// <summary>The result of a task that must complete before the deadline.</summary>
    public static Task<T> Soon<T>(this Task<T> task) => task.WaitAsync(Deadline);

    /// <inheritdoc cref="Soon{T}(Task{T})"/>
    public static Task Soon(this Task task) => task.WaitAsync(Deadline);

    /// <inheritdoc cref="Soon{T}(Task{T})"/>
    public static Task<T> Soon<T>(this ValueTask<T> task) => task.AsTask().WaitAsync(Deadline);
}

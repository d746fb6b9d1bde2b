using System.Globalization;

namespace HotStuff.Offline;

/// <summary>
/// Every long loop reports here. A report shows a line now and then, and throws <see cref="OperationCanceledException"/> once the command
/// is interrupted, so that the work unwinds and removes its files.
/// </summary>
internal sealed class WorkProgress(Action<string> show, TimeProvider? time, CancellationToken cancellation)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // When each activity began or was last shown. Short ones are never shown.
    private readonly Dictionary<string, long> _since = new(StringComparer.Ordinal);

    public static WorkProgress None { get; } = new(_ => { }, time: null, CancellationToken.None);

    /// <summary>Where the state machine's requests are marked; null if nobody watches them.</summary>
    public StateMachine.RunningRequest? Running { get; init; }

    public bool IsInterrupted => cancellation.IsCancellationRequested;

    public static string Size(long bytes) => bytes < 1024 * 1024
        ? $"{bytes} bytes"
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / (1024.0 * 1024):0.0} MiB");

    public void Bytes(string activity, long done, long? total = null)
    {
        if (IsDue(activity))
            show($"{activity}: {Size(done)}{(total is { } known ? $" of {Size(Math.Max(done, known))}" : "")}");
    }

    public void Count(string activity, string unit, long done, long? total = null)
    {
        if (IsDue(activity))
            show($"{activity}: {done}{(total is { } known ? $" of {Math.Max(done, known)}" : "")} {unit}");
    }

    private bool IsDue(string activity)
    {
        cancellation.ThrowIfCancellationRequested();
        if (time?.GetTimestamp() is not { } now || _since.TryAdd(activity, now) || time.GetElapsedTime(_since[activity], now) < Interval)
            return false;
        _since[activity] = now;
        return true;
    }
}

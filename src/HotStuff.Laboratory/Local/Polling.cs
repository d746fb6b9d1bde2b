using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>Waits for a condition of other processes.</summary>
internal sealed class Polling(TimeSpan bound, CancellationToken cancellationToken)
{
    private readonly long _start = Stopwatch.GetTimestamp();

    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(100);

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_start);

    /// <summary>Pauses before the next attempt.</summary>
    /// <exception cref="ProblemException">The time is over. The message has the failure, the bound and the detail.</exception>
    public Task PauseAsync(string failure, string detail = "") => Elapsed > bound
        ? throw new ProblemException($"{failure} after {bound.TotalSeconds:0} s{detail}")
        : Task.Delay(Interval, cancellationToken);
}

using System.Diagnostics;
using System.Text.Json.Serialization;

namespace HotStuff.Laboratory;

/// <summary>A load's phases as <see cref="Stopwatch"/> timestamps, which all processes of a machine share.</summary>
/// <param name="Start">Start of the warm-up.</param>
/// <param name="From">Start of measurement.</param>
/// <param name="To">End of measurement and submissions.</param>
internal readonly record struct LoadWindow(long Start, long From, long To)
{
    [JsonIgnore]
    public TimeSpan Duration => Stopwatch.GetElapsedTime(From, To);

    public static LoadWindow Begin(long start, TimeSpan warmup, TimeSpan duration) =>
        new(start, After(start, warmup), After(After(start, warmup), duration));

    public bool Measures(long timestamp) => timestamp >= From && timestamp < To;

    public static Task WaitForAsync(long timestamp, CancellationToken cancellationToken) =>
        Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), timestamp) is { Ticks: > 0 } left
            ? Task.Delay(left, cancellationToken)
            : Task.CompletedTask;

    public static long After(long timestamp, TimeSpan time) => timestamp + (long)(time.TotalSeconds * Stopwatch.Frequency);
}

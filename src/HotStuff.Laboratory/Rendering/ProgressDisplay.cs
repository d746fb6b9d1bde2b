using System.Diagnostics;
using HotStuff.Simulation;
using Spectre.Console;

namespace HotStuff.Laboratory;

/// <summary>Shows progress as a bar on terminals, otherwise as one line per second. Propagates the work's exception.</summary>
internal static class ProgressDisplay
{
    private static readonly TimeSpan BarInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(1);

    /// <summary>Estimates progress from elapsed time.</summary>
    public static Task ShowAsync(Task work, TimeSpan expected, Func<string> detail)
    {
        var start = Stopwatch.GetTimestamp();
        return ShowAsync(work, () => Stopwatch.GetElapsedTime(start) / expected, detail);
    }

    /// <summary><paramref name="share"/> reports progress from 0 to 1.</summary>
    private static async Task ShowAsync(Task work, Func<double> share, Func<string> detail)
    {
        var start = Stopwatch.GetTimestamp();
        if (Terminal.IsLive)
            await ShowBarAsync(work, share, detail);
        while (await Task.WhenAny(work, Task.Delay(LineInterval, CancellationToken.None)) != work)
            Terminal.Line($"{Stopwatch.GetElapsedTime(start).TotalSeconds,5:0.0} s  {detail()}");
        await work;
    }

    private static Task ShowBarAsync(Task work, Func<double> share, Func<string> detail) => Terminal.RedrawAsync(console => console
        .Progress()
        .AutoClear(enabled: true)
        .Columns(new SpinnerColumn(), new ProgressBarColumn(), new TaskDescriptionColumn())
        .StartAsync(async context =>
        {
            // Spectre.Console requires an initial description.
            var bar = context.AddTask(Markup.Escape(detail()), maxValue: 1);
            while (await Task.WhenAny(work, Task.Delay(BarInterval, CancellationToken.None)) != work)
            {
                bar.Value = share();
                bar.Description = Markup.Escape(detail());
            }
        }));

    /// <summary>Shows the progress of a range of simulations.</summary>
    public static async Task<T> ShowAsync<T>(ISimulatedRange range, Task<T> work, string unit = "seeds")
    {
        var start = Stopwatch.GetTimestamp();
        await ShowAsync(work, () => (double)range.Done / range.Count, Describe);
        return await work;

        string Describe() =>
            $"{range.Done:N0} of {range.Count:N0} {unit}, {range.Done / Stopwatch.GetElapsedTime(start).TotalSeconds:N0}/s, "
            + $"{range.Violated:N0} violations";
    }
}

/// <summary>Turns a growing count into a rate.</summary>
internal sealed class RateMeter(Func<long> count)
{
    private long _lastCount;
    private long _lastTime = Stopwatch.GetTimestamp();

    /// <summary>The growth per second since the last call.</summary>
    public double Next()
    {
        var now = Stopwatch.GetTimestamp();
        var current = count();
        var rate = (current - _lastCount) / Math.Max(1e-6, Stopwatch.GetElapsedTime(_lastTime, now).TotalSeconds);
        (_lastCount, _lastTime) = (current, now);
        return rate;
    }

    public string Describe() => $"{Next(),9:N0} commands/s, {_lastCount:N0} in all";
}

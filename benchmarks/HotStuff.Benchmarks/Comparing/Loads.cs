using System.Diagnostics;

namespace HotStuff.Benchmarks;

/// <summary>Closed loops: each caller sends its next request when the previous one has returned.</summary>
internal sealed class Loads(CancellationToken cancellation)
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DeliveryBound = TimeSpan.FromMinutes(1);

    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    /// <summary>Requests per second, including the time for the last ones to return.</summary>
    public async Task<double> ThroughputAsync(Func<int, Task> request, int callers, TimeSpan? duration = null)
    {
        await RunAsync(request, callers, WarmUp);
        var started = Stopwatch.GetTimestamp();
        var latencies = await RunAsync(request, callers, duration ?? Measured);
        return latencies.Sum(ofCaller => ofCaller.Count) / Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    /// <summary>Requests per second, and the CPU time per request of the busiest server process, in microseconds.</summary>
    public async Task<(double Rate, double Cpu)> CostAsync(Servers servers, Func<int, Task> request, int callers, TimeSpan? duration = null)
    {
        await RunAsync(request, callers, WarmUp);
        var (before, started) = (servers.Cpu, Stopwatch.GetTimestamp());
        var requests = (await RunAsync(request, callers, duration ?? Measured)).Sum(ofCaller => ofCaller.Count);
        var rate = requests / Stopwatch.GetElapsedTime(started).TotalSeconds;
        return (rate, servers.Cpu.Zip(before, (end, start) => end - start).Max().TotalMicroseconds / requests);
    }

    /// <summary>The median in milliseconds, with one caller.</summary>
    public async Task<double> LatencyAsync(Func<int, Task> request, Func<Task>? between = null)
    {
        await RunAsync(request, callers: 1, WarmUp, between);
        return Median((await RunAsync(request, callers: 1, Measured, between))[0]);
    }

    /// <summary>The factor by which subscribers raise the latency of writes that are 10 ms apart.</summary>
    public async Task<double> SlowdownAsync(Contender contender, int subscribers)
    {
        var without = await LatencyAsync(contender.WriteAsync, PauseAsync);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var seen = new int[subscribers];
        var feeds = Enumerable.Range(0, subscribers).Select(i => contender.SubscribeAsync(i, () => seen[i]++, stop.Token)).ToList();
        await UntilSeenAsync(1, () => contender.WriteAsync(0));
        Array.Clear(seen);
        var writes = 0;
        var with = await LatencyAsync(WriteAsync, PauseAsync);
        await UntilSeenAsync(writes, PauseAsync);
        await stop.CancelAsync();
        await Task.WhenAll(feeds).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return with / without;

        Task PauseAsync() => Task.Delay(10, cancellation);

        Task WriteAsync(int row)
        {
            writes++;
            return contender.WriteAsync(row);
        }

        async Task UntilSeenAsync(int changes, Func<Task> step)
        {
            for (var started = Stopwatch.GetTimestamp(); seen.Min() < changes; await step())
            {
                await (feeds.Find(feed => feed.IsCompleted) ?? Task.CompletedTask);
                if (Stopwatch.GetElapsedTime(started) > DeliveryBound)
                    throw new TimeoutException($"a subscriber got {seen.Min()} of {changes} changes");
            }
        }
    }

    /// <summary>The CPU time of one server, in percent of a core.</summary>
    public async Task<double> IdleAsync(Servers servers)
    {
        var (before, started) = (servers.MeanCpu, Stopwatch.GetTimestamp());
        await Task.Delay(2 * Measured, cancellation);
        return 100 * ((servers.MeanCpu - before) / Stopwatch.GetElapsedTime(started));
    }

    private Task<List<double>[]> RunAsync(Func<int, Task> request, int callers, TimeSpan duration, Func<Task>? between = null)
    {
        var started = Stopwatch.GetTimestamp();
        return Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            List<double> latencies = [];
            while (Stopwatch.GetElapsedTime(started) < duration)
            {
                var sent = Stopwatch.GetTimestamp();
                await request(caller);
                latencies.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
                await (between?.Invoke() ?? Task.CompletedTask);
            }

            return latencies;
        })).WaitAsync(cancellation);
    }
}

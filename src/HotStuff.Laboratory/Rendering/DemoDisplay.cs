using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Crypto;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace HotStuff.Laboratory;

/// <summary>Prints the demo's events. With details, it adds the cluster's status: live on a terminal, otherwise as lines.</summary>
internal sealed class DemoDisplay(Genesis genesis, DemoWorkload workload, bool showsDetails)
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LiveInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LineInterval = TimeSpan.FromSeconds(1);

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly RateMeter _rate = new(() => workload.Committed);
    private readonly List<string> _story = [];
    private readonly Lock _lock = new();

    /// <summary>Logs a timestamped event.</summary>
    public void Log(string text)
    {
        var line = $"{Stopwatch.GetElapsedTime(_start).TotalSeconds,5:0.0} s  {text}";
        lock (_lock)
            _story.Add(line);
        if (!showsDetails || !Terminal.IsLive)
            Terminal.Line(line);
    }

    /// <summary>Shows the cluster until the work ends, and propagates its exception.</summary>
    public async Task ShowAsync(Task work, CancellationToken cancellationToken)
    {
        if (showsDetails && Terminal.IsLive)
        {
            await Terminal.RedrawAsync(console => console.Live(new Text("")).StartAsync(async live =>
            {
                while (await Task.WhenAny(work, Task.Delay(LiveInterval, CancellationToken.None)) != work)
                    live.UpdateTarget(Picture(await AskAsync(cancellationToken)));
                live.UpdateTarget(Picture(await AskAsync(cancellationToken)));
            }));
        }

        // Without a terminal, log a line at intervals. After a live display the work has ended, so this loop does nothing.
        while (showsDetails && await Task.WhenAny(work, Task.Delay(LineInterval, CancellationToken.None)) != work)
            Log(Summary(await AskAsync(cancellationToken)));
        await work;
    }

    private async Task<IReadOnlyList<NodeStatus?>> AskAsync(CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested
            ? new NodeStatus?[genesis.Validators.Length]
            : await HotStuffClient.AskStatusAsync(genesis, includeDigest: false, AnswerBound, cancellation: cancellationToken);

    private string Summary(IReadOnlyList<NodeStatus?> answers)
    {
        var reachable = answers.OfType<NodeStatus>().ToArray();
        var latest = reachable.MaxBy(status => (status.Epoch, status.View));
        var latency = workload.RecentLatencies();
        return $"view {latest?.View.Number}, leader {latest?.Leader}, {reachable.Length} of {answers.Count} up, "
            + $"{workload.Committed,6:N0} done, "
            + $"{_rate.Next(),6:N0}/s, latency p50 {latency.P50:0.0} ms, p99 {latency.P99:0.0} ms";
    }

    private Rows Picture(IReadOnlyList<NodeStatus?> answers)
    {
        lock (_lock)
        {
            return new Rows(
            [
                new Text(Summary(answers)),
                StatusTable.Of(genesis.Validators, answers, genesis.NamesIn()),
                .. _story.Select(IRenderable (line) => new Text(line)),
            ]);
        }
    }
}

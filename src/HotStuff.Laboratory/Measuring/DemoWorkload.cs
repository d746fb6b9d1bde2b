using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>The demo's load: many workers on few sessions, paced for watching.</summary>
internal sealed class DemoWorkload : IAsyncDisposable
{
    private static readonly TimeSpan OverallTimeout = TimeSpan.FromSeconds(60);

    // They use different sessions where possible.
    private const int ClerksPerSharedKey = 4;

    private readonly HotStuffClient[] _clients;
    private readonly CommandHistory? _history;
    private readonly DemoClerk[] _clerks;
    private readonly int _requests;
    private readonly long _interval;
    private readonly Lock _paceLock = new();
    private readonly Lock _latencyLock = new();
    private readonly LatencyRecorder _all = new();
    private readonly LatencyRecorder _recent = new();
    private long _due;
    private int _tickets;
    private int _submitted;
    private int _committed;

    private DemoWorkload(HotStuffClient[] clients, int requests, TimeSpan pace, int clerks, CommandHistory? history)
    {
        _clients = clients;
        _history = history;
        _requests = requests;
        _interval = (long)(pace.TotalSeconds / requests * Stopwatch.Frequency);
        _clerks = [.. Enumerable.Range(0, clerks).Select(NewClerk)];
    }

    public int Submitted => Volatile.Read(ref _submitted);

    public int Committed => Volatile.Read(ref _committed);

    public long Lost => _clerks.Sum(clerk => clerk.Lost);

    public long Duplicated => _clerks.Sum(clerk => clerk.Duplicated);

    /// <summary>Latencies of all commands; to be read when the work is done.</summary>
    public LatencySummary Latencies => _all.Summarize();

    /// <summary>
    /// Connects the sessions. <paramref name="clerks"/> is the concurrency and <paramref name="pace"/> the minimum total duration. With a
    /// history, operations are recorded and workers share keys.
    /// </summary>
    public static async Task<DemoWorkload> ConnectAsync(
        Genesis genesis, int clients, int clerks, int requests, TimeSpan pace, CommandHistory? history, CancellationToken cancellationToken)
    {
        var sessions = new HotStuffClient[clients];
        for (var i = 0; i < clients; i++)
            sessions[i] = await HotStuffClient.ConnectAsync(
                new ClientOptions { Genesis = genesis, OverallTimeout = OverallTimeout }, cancellationToken);
        return new DemoWorkload(sessions, requests, pace, clerks, history);
    }

    public Task RunAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_clerks.Select(clerk => WorkAsync(clerk, cancellationToken)));

    public async Task WaitForAsync(int committed, CancellationToken cancellationToken)
    {
        while (Committed < committed)
            await Task.Delay(TimeSpan.FromMilliseconds(10), cancellationToken);
    }

    /// <summary>Sends one command immediately and returns its latency.</summary>
    public async Task<TimeSpan> ProbeAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _tickets);
        return await StepAsync(new DemoClerk(new KeyValueClient(_clients[0], _history), _clerks.Length), cancellationToken);
    }

    /// <summary>Checks the stored values against the acknowledged writes.</summary>
    public Task VerifyAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_clerks.Select(clerk => clerk.VerifyAsync(cancellationToken)));

    /// <summary>The latencies since the last call.</summary>
    public LatencySummary RecentLatencies()
    {
        lock (_latencyLock)
        {
            var summary = _recent.Summarize();
            _recent.Reset();
            return summary;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
    }

    private DemoClerk NewClerk(int number)
    {
        var client = new KeyValueClient(_clients[number % _clients.Length], _history);
        return new DemoClerk(
            client,
            number,
            _history is null ? null : new SharedKeyWorker(client, $"demo/shared/{number / ClerksPerSharedKey}", (ulong)number));
    }

    private async Task WorkAsync(DemoClerk clerk, CancellationToken cancellationToken)
    {
        while (Interlocked.Increment(ref _tickets) is var ticket && ticket <= _requests)
        {
            await Task.Delay(UntilNextTurn(), cancellationToken);
            await StepAsync(clerk, cancellationToken);
        }
    }

    /// <summary>Skips turns missed during an outage, because a catch-up burst would be too fast to watch.</summary>
    private TimeSpan UntilNextTurn()
    {
        lock (_paceLock)
        {
            var now = Stopwatch.GetTimestamp();
            _due = Math.Max(now, _due + _interval);
            return Stopwatch.GetElapsedTime(now, _due);
        }
    }

    private async Task<TimeSpan> StepAsync(DemoClerk clerk, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _submitted);
        var sent = Stopwatch.GetTimestamp();
        await clerk.StepAsync(cancellationToken);
        var ticks = Stopwatch.GetTimestamp() - sent;
        Interlocked.Increment(ref _committed);
        lock (_latencyLock)
        {
            _all.Record(ticks, 1);
            _recent.Record(ticks, 1);
        }

        return Stopwatch.GetElapsedTime(sent, sent + ticks);
    }
}

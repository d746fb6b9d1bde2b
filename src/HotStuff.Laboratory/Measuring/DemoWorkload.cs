using System.Diagnostics;
using System.Globalization;
using System.Text;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Laboratory;

/// <summary>The demo's load: many workers on few sessions, rate-limited so that a person can follow it.</summary>
/// <remarks>With a history, operations are recorded and workers share keys.</remarks>
internal sealed class DemoWorkload(Sessions sessions, int requests, OperationLog? history)
{
    // Slow enough to watch, and short enough to wait for.
    private const int SlowestPerSecond = 800;
    private const double MaxSeconds = 6;

    // Enough concurrency to make progress while a crashed replica slows the views.
    private const int MaxClerks = 1000;
    private const int RequestsPerClerk = 20;
    private const int ClerksPerSharedKey = 4;

    private readonly long _interval = (long)(Math.Min(MaxSeconds / requests, 1.0 / SlowestPerSecond) * Stopwatch.Frequency);
    private readonly DemoClerk[] _clerks =
    [
        .. Enumerable.Range(0, Math.Clamp(requests / RequestsPerClerk, 1, MaxClerks))
            .Select(number => NewClerk(sessions.ForWorker(number, history), number, sharesKey: history is not null)),
    ];

    private readonly DemoClerk _prober = new(sessions.ForWorker(0, history), MaxClerks);
    private readonly Lock _lock = new();
    private readonly LatencyRecorder _all = new();
    private readonly LatencyRecorder _recent = new();
    private long _due;
    private int _tickets;
    private int _submitted;
    private int _committed;

    /// <summary>Paced commands rarely share a batch, and every replica verifies each batch's signature.</summary>
    public bool IsPaced { get; init; } = true;

    public int Submitted => Volatile.Read(ref _submitted);

    public int Committed => Volatile.Read(ref _committed);

    /// <summary>The commands of <see cref="ProbeAsync"/>, which are not part of the load.</summary>
    public int Probes { get; private set; }

    /// <summary>The time from the first command of the load to its last response.</summary>
    public TimeSpan Duration { get; private set; }

    public long Lost => _prober.Lost + _clerks.Sum(clerk => clerk.Lost);

    public long Duplicated => _prober.Duplicated + _clerks.Sum(clerk => clerk.Duplicated);

    /// <summary>Latencies of all commands; to be read when the work is done.</summary>
    public LatencySummary Latencies => _all.Summarize();

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        await Task.WhenAll(_clerks.Select(clerk => WorkAsync(clerk, cancellationToken)));
        Duration = Stopwatch.GetElapsedTime(start);
    }

    public async Task WaitForAsync(int committed, CancellationToken cancellationToken)
    {
        while (Committed < committed)
            await Task.Delay(TimeSpan.FromMilliseconds(10), cancellationToken);
    }

    /// <summary>Sends one command immediately, also after the load has ended, and returns its latency.</summary>
    public async Task<TimeSpan> ProbeAsync(CancellationToken cancellationToken)
    {
        var sent = Stopwatch.GetTimestamp();
        await _prober.StepAsync(cancellationToken);
        Probes++;
        return Stopwatch.GetElapsedTime(sent);
    }

    /// <summary>Checks the stored values against the acknowledged writes.</summary>
    public Task VerifyAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(_clerks.Append(_prober).Select(clerk => clerk.VerifyAsync(cancellationToken)));

    /// <summary>The latencies since the last call.</summary>
    public LatencySummary RecentLatencies()
    {
        lock (_lock)
        {
            var summary = _recent.Summarize();
            _recent.Reset();
            return summary;
        }
    }

    private static DemoClerk NewClerk(KeyValueClient client, int number, bool sharesKey) =>
        new(client, number, sharesKey ? new SharedKeyWorker(client, $"demo/shared/{number / ClerksPerSharedKey}", (ulong)number) : null);

    private async Task WorkAsync(DemoClerk clerk, CancellationToken cancellationToken)
    {
        while (Interlocked.Increment(ref _tickets) is var ticket && ticket <= requests)
        {
            if (IsPaced)
                await Task.Delay(UntilNextSlot(), cancellationToken);
            await StepAsync(clerk, cancellationToken);
        }
    }

    /// <summary>Skips time slots missed during an outage, because a catch-up burst would be too fast to watch.</summary>
    private TimeSpan UntilNextSlot()
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            _due = Math.Max(now, _due + _interval);
            return Stopwatch.GetElapsedTime(now, _due);
        }
    }

    private async Task StepAsync(DemoClerk clerk, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _submitted);
        var sent = Stopwatch.GetTimestamp();
        await clerk.StepAsync(cancellationToken);
        var ticks = Stopwatch.GetTimestamp() - sent;
        Interlocked.Increment(ref _committed);
        lock (_lock)
        {
            _all.Record(ticks, 1);
            _recent.Record(ticks, 1);
        }
    }
}

/// <summary>
/// A sequential demo worker that detects lost and duplicated commands on its private keys. It increments a counter, swaps a token and
/// overwrites a note. Optionally it also works on a shared key.
/// </summary>
internal sealed class DemoClerk(KeyValueClient client, int number, SharedKeyWorker? shared = null)
{
    private const int OwnSteps = 5;
    private const int SharedSteps = 3;

    private readonly byte[] _counterKey = Encoding.UTF8.GetBytes($"demo/{number}/counter");
    private readonly byte[] _tokenKey = Encoding.UTF8.GetBytes($"demo/{number}/token");
    private readonly byte[] _noteKey = Encoding.UTF8.GetBytes($"demo/{number}/note");
    private long _steps;
    private long _counter;
    private long _token;
    private long _note;

    /// <summary>Acknowledged writes whose effect was missing.</summary>
    public long Lost { get; private set; }

    /// <summary>Effects beyond those of the acknowledged writes.</summary>
    public long Duplicated { get; private set; }

    /// <summary>Cycles through three increments, a swap, a put and the shared-key commands.</summary>
    public Task StepAsync(CancellationToken cancellationToken) => (_steps++ % (shared is null ? OwnSteps : OwnSteps + SharedSteps)) switch
    {
        >= OwnSteps => shared!.StepAsync(cancellationToken),
        3 => SwapAsync(cancellationToken),
        4 => PutAsync(cancellationToken),
        _ => IncrementAsync(cancellationToken),
    };

    /// <summary>Reads all keys through consensus and checks their values.</summary>
    public async Task VerifyAsync(CancellationToken cancellationToken)
    {
        CompareCounter(await client.NumberAsync(KeyValueCommand.Get(_counterKey), cancellationToken));
        Lost += await client.NumberAsync(KeyValueCommand.Get(_tokenKey), cancellationToken) == _token ? 0 : 1;
        Lost += await client.NumberAsync(KeyValueCommand.Get(_noteKey), cancellationToken) == _note ? 0 : 1;
        if (shared is not null)
            await shared.ReadAsync(cancellationToken);
    }

    private async Task IncrementAsync(CancellationToken cancellationToken)
    {
        var sum = await client.NumberAsync(KeyValueCommand.Increment(_counterKey, 1), cancellationToken);
        // The sum shows immediately whether an earlier increment was lost or ran twice.
        _counter++;
        CompareCounter(sum);
    }

    private async Task SwapAsync(CancellationToken cancellationToken)
    {
        var next = _token + 1;
        var result = await client.SubmitAsync(
            _token == 0
                ? KeyValueCommand.PutIfAbsent(_tokenKey, Digits(next))
                : KeyValueCommand.CompareAndSwap(_tokenKey, Digits(_token), Digits(next)),
            cancellationToken);
        // A duplicated swap finds its own token. After a lost swap, the next one finds a stale token.
        if (result.Status != KeyValueStatus.Ok && KeyValueClient.NumberIn(result) == next)
            Duplicated++;
        else if (result.Status != KeyValueStatus.Ok)
            Lost++;
        _token = next;
    }

    private async Task PutAsync(CancellationToken cancellationToken)
    {
        var note = _steps;
        var result = await client.SubmitAsync(KeyValueCommand.Put(_noteKey, Digits(note)), cancellationToken);
        Lost += result.Status == KeyValueStatus.Ok ? 0 : 1;
        _note = note;
    }

    private void CompareCounter(long actual)
    {
        Lost += Math.Max(0, _counter - actual);
        Duplicated += Math.Max(0, actual - _counter);
        // Continue from the actual value, so that each error counts once.
        _counter = actual;
    }

    private static byte[] Digits(long number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));
}

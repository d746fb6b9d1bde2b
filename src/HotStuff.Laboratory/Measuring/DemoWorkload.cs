using System.Diagnostics;
using System.Globalization;
using System.Text;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Simulation;
using HotStuff.StateMachine;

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
        CompareCounter(await ReadAsync(_counterKey, cancellationToken));
        Lost += await ReadAsync(_tokenKey, cancellationToken) == _token ? 0 : 1;
        Lost += await ReadAsync(_noteKey, cancellationToken) == _note ? 0 : 1;
        if (shared is not null)
            await shared.ReadAsync(cancellationToken);
    }

    private async Task IncrementAsync(CancellationToken cancellationToken)
    {
        var result = await client.SubmitAsync(KeyValueCommand.Increment(_counterKey, 1), cancellationToken);
        // The sum says at once whether an earlier increment was lost or ran twice.
        _counter++;
        CompareCounter(NumberIn(result));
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
        if (result.Status != KeyValueStatus.Ok && NumberIn(result) == next)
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

    private async Task<long> ReadAsync(byte[] key, CancellationToken cancellationToken) =>
        NumberIn(await client.SubmitAsync(KeyValueCommand.Get(key), cancellationToken));

    private void CompareCounter(long actual)
    {
        Lost += Math.Max(0, _counter - actual);
        Duplicated += Math.Max(0, actual - _counter);
        // Each error counts once.
        _counter = actual;
    }

    private static byte[] Digits(long number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    private static long NumberIn(KeyValueResult result) =>
        long.TryParse(result.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;
}

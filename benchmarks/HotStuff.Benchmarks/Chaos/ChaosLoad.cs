using System.Diagnostics;
using System.Text;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>
/// Continuous client load. A small number of rate-limited workers per key keeps the history checkable. Each check interval uses new keys.
/// </summary>
internal sealed class ChaosLoad(Sessions sessions, ulong seed) : IAsyncDisposable
{
    // The timeout of a command, which is longer than any round of faults.
    private static readonly TimeSpan OverallTimeout = TimeSpan.FromSeconds(120);

    private static readonly TimeSpan ResendAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(60);
    private const int WorkersPerKey = 4;
    private const int SharedKeys = 4;
    private const int Counters = 2;

    private readonly Lock _lock = new();
    private readonly List<(long Since, TaskCompletionSource<long> Answered)> _waiting = [];
    private OperationLog _history = new();
    private CounterBook[] _books = [];
    private SharedKeyWorker[] _workers = [];
    private Task _work = Task.CompletedTask;
    private int _interval;
    private volatile bool _isDraining;
    private long _answered;
    private long _unanswered;

    /// <summary>If positive, one more worker submits no-ops of this size. Large blocks use lanes and block files.</summary>
    public int Payload { get; init; }

    public HotStuffClient FirstClient => sessions[0];

    public long Answered => Interlocked.Read(ref _answered);

    /// <summary>Commands with an unknown outcome.</summary>
    public long Unanswered => Interlocked.Read(ref _unanswered);

    /// <summary>The operations since the last <see cref="Begin"/>.</summary>
    public IReadOnlyList<LoggedOperation> History => _history.Operations;

    public static ClientOptions Options(Genesis genesis) =>
        new() { Genesis = genesis, OverallTimeout = OverallTimeout, ResendAfter = ResendAfter };

    /// <summary>Starts the workers with new keys and a new history.</summary>
    public void Begin()
    {
        _interval++;
        _isDraining = false;
        _history = new OperationLog();
        _books = [.. Enumerable.Range(0, Counters).Select(i => new CounterBook($"chaos/{_interval}/counter-{i}"))];
        _workers =
        [
            .. Enumerable.Range(0, SharedKeys * WorkersPerKey).Select(i =>
                new SharedKeyWorker(
                    Client(i), $"chaos/{_interval}/shared-{i / WorkersPerKey}", seed ^ (((ulong)_interval << 32) + (ulong)i))),
        ];
        var counting = Enumerable.Range(0, Counters * WorkersPerKey)
            .Select(i => WorkAsync(cancellation => _books[i / WorkersPerKey].StepAsync(Client(i), cancellation)));
        var bulk = Payload > 0 ? WorkAsync(SubmitNoopAsync) : Task.CompletedTask;
        // Every step has a command, because a read without a block does not show that the chain makes progress.
        var sharing = _workers.Select(worker => WorkAsync(async cancellation =>
        {
            await worker.StepAsync(cancellation);
            await worker.QueryLatestAsync(cancellation);
        }));
        _work = Task.WhenAll(sharing.Concat(counting).Append(bulk));
    }

    /// <summary>Drains the workers and reads back the keys. Returns the first counter discrepancy, or null.</summary>
    public async Task<string?> EndAsync(CancellationToken cancellationToken)
    {
        _isDraining = true;
        await _work.WaitAsync(cancellationToken);
        foreach (var worker in _workers.Where((_, i) => i % WorkersPerKey == 0))
            await worker.ReadAsync(cancellationToken);
        string? problem = null;
        foreach (var book in _books)
            problem ??= await book.CheckAsync(Client(0), cancellationToken);
        return problem;
    }

    /// <summary>Waits for the first response to a command sent after the given time. Both are <see cref="Stopwatch"/> timestamps.</summary>
    public Task<long> AnsweredAfterAsync(long since)
    {
        var answered = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
            _waiting.Add((since, answered));
        return answered.Task;
    }

    /// <summary>Faults once all workers have ended, if any of them failed.</summary>
    public Task WhenBroken => _work;

    public async ValueTask DisposeAsync()
    {
        _isDraining = true;
        await sessions.DisposeAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private KeyValueClient Client(int worker) => sessions.ForWorker(worker, _history);

    private async Task SubmitNoopAsync(CancellationToken cancellation) =>
        await sessions[^1].SubmitAsync(LoadSpec.NoopOf(Payload), cancellation);

    private async Task WorkAsync(Func<CancellationToken, Task> step)
    {
        while (!_isDraining)
        {
            var sent = Stopwatch.GetTimestamp();
            try
            {
                await step(CancellationToken.None);
                Interlocked.Increment(ref _answered);
                ReportAnswer(sent);
            }
            catch (HotStuffClientException failure)
                when (failure.Reason is ClientFailure.TimedOut or ClientFailure.Overloaded or ClientFailure.SessionExpired)
            {
                Interlocked.Increment(ref _unanswered);
            }
            catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.Closed && _isDraining)
            {
                return;
            }

            await Task.Delay(Pause);
        }
    }

    private void ReportAnswer(long sent)
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            foreach (var waiting in _waiting.Where(waiting => sent >= waiting.Since))
                waiting.Answered.TrySetResult(now);
            _waiting.RemoveAll(waiting => waiting.Answered.Task.IsCompleted);
        }
    }
}

/// <summary>Tracks increments of a shared counter, to detect lost and duplicated commands independently of the history.</summary>
internal sealed class CounterBook(string key)
{
    private readonly byte[] _key = Encoding.UTF8.GetBytes(key);
    private readonly Lock _lock = new();
    private readonly HashSet<long> _sums = [];
    private long _repeated;
    private long _unanswered;

    public async Task StepAsync(KeyValueClient client, CancellationToken cancellationToken)
    {
        try
        {
            Acknowledge(await client.NumberAsync(KeyValueCommand.Increment(_key, 1), cancellationToken));
        }
        catch (HotStuffClientException)
        {
            Miss();
            throw;
        }
    }

    public void Acknowledge(long sum)
    {
        lock (_lock)
            _repeated += _sums.Add(sum) ? 0 : 1;
    }

    /// <summary>Records an unanswered increment.</summary>
    public void Miss() => Interlocked.Increment(ref _unanswered);

    /// <summary>Reads the counter through consensus and checks it. All workers must be idle.</summary>
    public async Task<string?> CheckAsync(KeyValueClient client, CancellationToken cancellationToken) =>
        Compare(await client.NumberAsync(KeyValueCommand.Get(_key), cancellationToken));

    /// <summary>Describes the discrepancy, or returns null.</summary>
    public string? Compare(long value)
    {
        lock (_lock)
        {
            var acknowledged = _sums.Count + _repeated;
            if (_repeated > 0)
                return $"{_repeated} increments of {key} returned the same sum as another increment";
            if (value < acknowledged)
                return $"{key} is {value} after {acknowledged} acknowledged increments: {acknowledged - value} are lost";
            if (value > acknowledged + _unanswered)
                return $"{key} is {value} after {acknowledged} acknowledged increments and {_unanswered} without an answer: "
                    + $"{value - acknowledged - _unanswered} ran twice";
            // No response may exceed the final value. If all increments were answered, the checks together allow only the sums 1, 2, 3 ...
            // without a gap.
            return _sums.Count > 0 && _sums.Max() > value
                ? $"an increment of {key} was answered with {_sums.Max()}, and it is {value}"
                : null;
        }
    }
}

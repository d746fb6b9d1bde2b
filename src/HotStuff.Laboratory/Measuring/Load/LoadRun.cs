using System.Diagnostics;
using System.Security.Cryptography;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Simulation;
using HotStuff.Typed;

namespace HotStuff.Laboratory;

/// <summary>A load over several client sessions, all in this process.</summary>
internal sealed class LoadRun(Sessions sessions, LoadSpec load, OperationLog? history) : ILoad
{
    // The timeout of a command. It is longer than any view change that the pacemaker's back-off allows for one crashed leader.
    private static readonly TimeSpan OverallTimeout = TimeSpan.FromSeconds(60);

    // First connections are slow when many replicas share few cores.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(60);

    // Enough for contention. The linearizability check is exponential in this number.
    private const int WorkersPerKey = 4;

    // A history must start with unset keys, so the prefix must differ from earlier runs.
    private readonly string _keys = $"bench/{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
    private volatile LoadTally? _tally;

    public long Committed => _tally?.Committed ?? 0;

    public TimeSpan Notice => TimeSpan.Zero;

    public static ClientOptions OptionsFor(Genesis genesis) =>
        new() { Genesis = genesis, OverallTimeout = OverallTimeout, ConnectTimeout = ConnectTimeout };

    public static ClientOptions OptionsFor(Genesis genesis, LoadSpec load, int client) =>
        OptionsFor(genesis) with { MaxOutstanding = load.MaxInFlightOf(client) };

    /// <summary>Connects this process's clients. With a history, they run and record a closed loop of mixed key-value commands.</summary>
    public static async Task<LoadRun> ConnectAsync(
        Genesis genesis, LoadSpec load, OperationLog? history, CancellationToken cancellationToken)
    {
        var sessions = await Sessions.ConnectAsync(
            load.Indexes.Count(),
            i => OptionsFor(genesis, load, load.First + i) with { Credentials = load.CredentialsOf(load.First + i)?.Load() },
            cancellationToken);
        return new LoadRun(sessions, load, history);
    }

    public async Task<LoadResult> RunAsync(LoadWindow window, CancellationToken cancellationToken)
    {
        var tally = _tally = new LoadTally(window);
        var metering = MeterAsync(window, cancellationToken);
        var loops = Task.WhenAll(history is null
            ? sessions.Zip(load.Indexes, (client, index) => LoopAsync(client, index, tally, cancellationToken))
            : Enumerable.Range(0, load.Outstanding!.Value).Select(number => WorkAsync(number, tally, cancellationToken)));
        // Stop waiting some time after the load ends. If a client's window is stuck, its last commands are never sent, and count as
        // unanswered.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await await Task.WhenAny(loops, LoadWindow.WaitForAsync(LoadWindow.After(window.To, 1.5 * OverallTimeout), ended.Token));
        await ended.CancelAsync();
        return tally.Result(sessions.Select(client => client.Statistics), await metering);
    }

    public ValueTask DisposeAsync() => sessions.DisposeAsync();

    private Task LoopAsync(HotStuffClient client, int index, LoadTally tally, CancellationToken cancellationToken)
    {
        if (load.Typed)
        {
            var typed = new TypedClient(client);
            return Task.WhenAll(Enumerable.Range(0, load.MaxInFlightOf(index))
                .Select(worker => AddAsync(typed, $"counter-{index}-{worker}", tally, cancellationToken)));
        }

        if (load.Rate is null)
            return new ClosedLoopClient(client, load.MaxInFlightOf(index), load.Command, tally).RunAsync(cancellationToken);
        var loop = new OpenLoopClient(
            (commands, sink) => client.SubmitManyAsync(commands, sink, cancellation: CancellationToken.None),
            ArrivalSchedule.Of(load, index, tally.Window.Start, Stopwatch.Frequency),
            load.Command,
            load.MaxOutstanding,
            tally,
            TimeProvider.System);
        return Task.Run(() => loop.RunAsync(cancellationToken), cancellationToken);
    }

    /// <summary>Adds to one counter, with one <c>SendAsync</c> per command, as an application does.</summary>
    private static async Task AddAsync(TypedClient client, string counter, LoadTally tally, CancellationToken cancellationToken)
    {
        var add = new Add(counter, 1);
        await LoadWindow.WaitForAsync(tally.Window.Start, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (Stopwatch.GetTimestamp() < tally.Window.To)
            await CountAsync(token => client.SendAsync(add, cancellationToken: token), tally, cancellationToken);
    }

    /// <summary>Runs one sequential key-value worker. Such workers produce a checkable history.</summary>
    private async Task WorkAsync(int number, LoadTally tally, CancellationToken cancellationToken)
    {
        var worker = new SharedKeyWorker(sessions.ForWorker(number, history), $"{_keys}/{number / WorkersPerKey}", (ulong)number);
        await LoadWindow.WaitForAsync(tally.Window.Start, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (Stopwatch.GetTimestamp() < tally.Window.To)
            await CountAsync(worker.StepAsync, tally, cancellationToken);
        await CountAsync(worker.ReadAsync, tally, cancellationToken);
    }

    private static async Task CountAsync(Func<CancellationToken, Task> step, LoadTally tally, CancellationToken cancellationToken)
    {
        tally.Submit(1);
        var sent = Stopwatch.GetTimestamp();
        try
        {
            await step(cancellationToken);
            tally.Acknowledge(sent, Stopwatch.GetTimestamp(), 1);
        }
        catch (HotStuffClientException failure) when (failure.Reason.IsRefusal())
        {
            tally.Reject();
        }
        catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.TimedOut)
        {
            // The command counts as unanswered.
        }
    }

    private static async Task<ProcessUse> MeterAsync(LoadWindow window, CancellationToken cancellationToken)
    {
        await LoadWindow.WaitForAsync(window.From, cancellationToken);
        var before = ProcessUse.SinceStart();
        await LoadWindow.WaitForAsync(window.To, cancellationToken);
        return ProcessUse.SinceStart().Since(before);
    }
}

/// <summary>Clients, in this process or in others, that can load a cluster once.</summary>
internal interface ILoad : IAsyncDisposable
{
    /// <summary>Commands acknowledged so far.</summary>
    long Committed { get; }

    /// <summary>The lead time that all clients need to learn the start time.</summary>
    TimeSpan Notice { get; }

    /// <summary>Runs the load until every command has completed or failed.</summary>
    Task<LoadResult> RunAsync(LoadWindow window, CancellationToken cancellationToken);
}

/// <summary>A session that keeps a fixed number of identical commands in flight. Its only per-command work is counting.</summary>
internal sealed class ClosedLoopClient(HotStuffClient client, int outstanding, ReadOnlyMemory<byte> command, LoadTally tally) : IResultSink
{
    private readonly ReadOnlyMemory<ReadOnlyMemory<byte>> _commands = Enumerable.Repeat(command, outstanding).ToArray();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _inFlight;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await LoadWindow.WaitForAsync(tally.Window.Start, cancellationToken);
        Submit(_commands.Length);
        await _drained.Task.WaitAsync(cancellationToken);
    }

    public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
    {
        var now = Stopwatch.GetTimestamp();
        tally.Take(outcomes, now);
        if (now < tally.Window.To)
            Submit(outcomes.Length);
        if (Interlocked.Add(ref _inFlight, -outcomes.Length) == 0)
            _drained.TrySetResult();
    }

    private void Submit(int count)
    {
        tally.Submit(count);
        Interlocked.Add(ref _inFlight, count);
        _ = _drained.FailWithAsync(client.SubmitManyAsync(_commands[..count], this, Stopwatch.GetTimestamp()));
    }
}

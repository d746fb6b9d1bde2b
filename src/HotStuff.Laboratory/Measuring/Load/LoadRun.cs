using System.Security.Cryptography;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>A load over several client sessions, all in this process.</summary>
internal sealed class LoadRun : ILoad
{
    // Longer than any view change that the pacemaker's back-off allows for one crashed leader.
    private static readonly TimeSpan OverallTimeout = TimeSpan.FromSeconds(60);

    // First connections are slow when many replicas share few cores.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(60);

    // Enough for contention. The linearizability check is exponential in this number.
    private const int WorkersPerKey = 4;

    private readonly List<ILoadClient> _clients;
    private volatile LoadTally? _tally;

    private LoadRun(List<ILoadClient> clients) => _clients = clients;

    public long Committed => _tally?.Committed ?? 0;

    public TimeSpan Notice => TimeSpan.Zero;

    /// <summary>Connects this process's clients. With a history, they run and record a closed loop of mixed key-value commands.</summary>
    public static async Task<LoadRun> ConnectAsync(
        Genesis genesis, LoadSpec load, CommandHistory? history, CancellationToken cancellationToken)
    {
        var run = new LoadRun([]);
        // A history must start with unset keys, so the prefix must differ from earlier runs.
        var keys = $"bench/{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        try
        {
            foreach (var index in load.Indexes)
                run._clients.Add(await ConnectAsync(genesis, load, history, keys, index, cancellationToken));
            return run;
        }
        catch
        {
            await run.DisposeAsync();
            throw;
        }
    }

    public async Task<LoadResult> RunAsync(LoadWindow window, CancellationToken cancellationToken)
    {
        var tally = _tally = new LoadTally(window);
        var metering = MeterAsync(window, cancellationToken);
        await Task.WhenAll(_clients.Select(client => client.RunAsync(tally, cancellationToken)));
        return tally.Result(_clients.Select(client => client.Statistics), await metering);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
    }

    private static async Task<ILoadClient> ConnectAsync(
        Genesis genesis, LoadSpec load, CommandHistory? history, string keys, int index, CancellationToken cancellationToken)
    {
        var most = load.Rate is null ? load.ShareOf(index) : load.MaxOutstanding;
        var options = new ClientOptions
        {
            Genesis = genesis,
            MaxOutstanding = most,
            OverallTimeout = OverallTimeout,
            ConnectTimeout = ConnectTimeout,
            Credentials = load.Credentials?.Load(),
        };
        var client = await HotStuffClient.ConnectAsync(options, cancellationToken);
        return history is not null ? SharedKeys(client, history, keys, index, most, load.Clients)
            : load.Rate is null ? new ClosedLoopClient(client, most, load.Command)
            : new OpenLoopLoad(client, load, index);
    }

    /// <summary>Interleaves worker numbers, so that a key's workers use different sessions.</summary>
    private static SharedKeyLoad SharedKeys(
        HotStuffClient client, CommandHistory history, string keys, int session, int workers, int sessions)
    {
        var recording = new KeyValueClient(client, history);
        return new SharedKeyLoad(
            client,
            [
                .. Enumerable.Range(0, workers).Select(worker => (worker * sessions) + session)
                    .Select(number => new SharedKeyWorker(recording, $"{keys}/{number / WorkersPerKey}", (ulong)number)),
            ]);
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

using System.Runtime.InteropServices;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.Storage;
using HotStuff.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>Runs a replica for the host's lifetime. Its failure, or that of a background service, leads to exit code 1.</summary>
internal sealed class ReplicaService(
    Func<IStateMachine> stateMachine,
    ReplicaConfiguration configuration,
    ILoggerFactory loggers,
    LogLevelOverride filters,
    StartFailure failure,
    IHostApplicationLifetime host,
    IServiceProvider application,
    NoReplica? noReplica = null)
    : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    // The web server stops first, and one open request makes it use up the host's whole shutdown timeout.
    private static readonly TimeSpan MinStopTime = TimeSpan.FromSeconds(8);

    private readonly ILogger _log = loggers.CreateLogger(HostedReplica.LogCategory);
    private readonly TaskCompletionSource<IOwnReplica> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PosixSignalRegistration? _hangup;
    private ReplicaIdentity? _identity;
    private HostedReplica? _replica;
    private ReplicaMetrics? _metrics;
    private string? _failureReason;
    private volatile NodeObserver? _observer;
    private volatile bool _isStopping;

    /// <summary>Null before startup.</summary>
    public HostedReplica? Replica => _replica;

    /// <summary>Completes when the host can query its replica.</summary>
    public Task<IOwnReplica> Started => _started.Task;

    /// <summary>False in a test cluster, whose replicas must neither end the process nor set its exit code.</summary>
    public bool OwnsProcess { get; set; } = true;

    public Func<IStateMachine> StateMachine => stateMachine;

    /// <summary>The state machine, if it is typed.</summary>
    public TypedStateMachine? Typed { get; private set; }

    /// <summary>The latest version of the state machine's rules; 0 before startup.</summary>
    public int LatestVersion { get; private set; }

    public bool IsRunning => noReplica is not null || (_observer is not null && _replica is { Node.WhenStopped.IsCompleted: false });

    /// <summary>A recent report; null if the replica is not running or does not answer.</summary>
    public async Task<NodeReport?> ReportAsync() => _observer is { } observer ? await observer.ReportAsync() : null;

    /// <summary>The replica's findings. A host that needs no replica has none.</summary>
    public async Task<IReadOnlyList<Finding>> CheckAsync() => noReplica is not null ? []
        : IsRunning && _observer is { } observer ? (await observer.CheckAsync()).Findings
        : [new(ReplicaCondition.NotRunning)];

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        if (noReplica is not null)
            return;
        _hangup ??= Hangup.IgnoreWithoutTerminal();
        var workers = WorkersThatStopTheHost();
        _ = host.ApplicationStopping.Register(() =>
        {
            // A program that catches their exception may return 0, which a service manager takes for a wish to stay down.
            if (OwnsProcess && workers.Exists(worker => worker.ExecuteTask is { IsCompleted: true, IsCompletedSuccessfully: false }))
                failure.ExpectFailedWorker();
            if (!host.ApplicationStarted.IsCancellationRequested)
                failure.ExpectCancellation();
        });
        try
        {
            var settings = configuration.Read() with { ExitAfterHungRead = OwnsProcess ? OwnProcess.ExitAfterHungRead : null };
            if (settings.LogFile.Path is not null)
                _log.LogFileIgnored();
            var files = ServiceFiles.Load(settings);
            _identity = await ReplicaIdentity.LoadAsync(settings, _log.WaitsForSigner, cancellationToken);
            var log = new ReplicaLog(loggers, _identity.Replica.ToString(), settings.LogLevel, filters);
            var machine = stateMachine();
            LatestVersion = machine.LatestVersion;
            if ((Typed = machine as TypedStateMachine) is { } typed)
                (typed.Failures.Listener, typed.State.Writes.Warn) = (new TypedFailures(_log).Add, _log.StoredWithLoss);
            if (Typed is not null && !_identity.Genesis.Limits.TimedBlocks)
                throw new SettingsException(
                    "a TypedStateMachine needs block time, which this chain does not have: create a new chain with hotstuff keygen");
            var setup = new ReplicaSetup(settings, files, _identity, machine, log, log) { Application = application };
            _replica = await HostedReplica.StartAsync(setup, cancellationToken);
        }
        catch (HotStuffException problem)
        {
            throw Reported(problem);
        }
        catch (OperationCanceledException) when (host.ApplicationStopping.IsCancellationRequested)
        {
            // Stopping during startup is not a failure.
            return;
        }

        _observer = new NodeObserver(_replica.Node, TimeProvider.System);
        _started.TrySetResult(_replica.Node.OpenToHost(_observer));
        _ = StopHostWithReplicaAsync(_replica.Node);
    }

    /// <summary>Waits for the replica's other ports only now, so that they do not delay the host's own web server.</summary>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        if (_replica is not { } replica || _observer is not { } observer)
            return;
        try
        {
            _metrics = new ReplicaMetrics(replica.Node, await replica.Serving, observer);
        }
        catch (HotStuffException problem)
        {
            await EndLookingAsync();
            await replica.DisposeAsync();
            throw Reported(problem);
        }
        catch (OperationCanceledException) when (host.ApplicationStopping.IsCancellationRequested)
        {
            // Stopping during startup is not a failure.
        }
    }

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        await EndLookingAsync();
        if (_replica is not { } replica)
            return;
        try
        {
            await replica.StopAsync(MinStopTime, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await replica.StopAsync(Timeout.InfiniteTimeSpan, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            _log.StillStopping();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await CallerContext.LeaveAsync();
        // Called twice, because this is registered as two services.
        await EndLookingAsync();
        if (_replica is { } replica)
            await replica.DisposeAsync();
        // A replica that is still stopping keeps its keys, and the lock, until the process ends.
        if (_replica is not { Node.WhenStopped.IsCompleted: false })
            Interlocked.Exchange(ref _identity, null)?.Dispose();
        _hangup?.Dispose();
        // Repeat the reason at the end of the log, because the host's shutdown and its failed requests have buried it.
        if (Interlocked.Exchange(ref _failureReason, null) is { } reason)
            _log.HasFailed(_replica!.Label, reason);
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private HotStuffException Reported(HotStuffException problem)
    {
        var written = problem switch
        {
            SettingsException setting => configuration.AsWritten(setting),
            StoreException { IsWrongDirectory: true } =>
                configuration.AsWritten(new SettingsException($"hotstuff.data-directory: {problem.Message}", problem)),
            _ => problem,
        };
        failure.Tell(written);
        return written;
    }

    private List<BackgroundService> WorkersThatStopTheHost() =>
        application.GetRequiredService<IOptions<HostOptions>>().Value
            is { BackgroundServiceExceptionBehavior: BackgroundServiceExceptionBehavior.Ignore }
            ? []
            : [.. application.GetServices<IHostedService>().OfType<BackgroundService>()];

    private async Task EndLookingAsync()
    {
        _isStopping = true;
        _observer = null;
        if (Interlocked.Exchange(ref _metrics, null) is { } figures)
            await figures.DisposeAsync();
    }

    private async Task StopHostWithReplicaAsync(ReplicaNode node)
    {
        var exit = await node.WhenStopped;
        if (_isStopping)
            return;
        if (exit.Failure is { } reason)
        {
            _log.Failed(node.Self.ToString(), _failureReason = PlainText.Of(reason));
            if (OwnsProcess)
                OwnProcess.FailAtExit();
        }

        host.StopApplication();
    }
}

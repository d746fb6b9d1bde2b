using System.Net.Sockets;
using HotStuff.Cluster;
using HotStuff.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.PrivateValues;

/// <summary>Runs a member's private values for the host's lifetime, and reports their problems.</summary>
internal sealed partial class ValueService : IHostedLifecycleService, IHealthCheck, IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan OpenPatience = TimeSpan.FromSeconds(5);

    private readonly HostedValues _hosted;
    private readonly StartFailure? _failure;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<Holder> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDisposable? _lock;
    private Holder? _holder;
    private volatile ValueHost? _host;
    private Task _running = Task.CompletedTask;

    public ValueService(HostedValues hosted, ILoggerFactory loggers, StartFailure? failure = null, EndUsers? users = null)
    {
        (_hosted, _failure, _log) = (hosted, failure, loggers.CreateLogger("HotStuff.PrivateValues"));
        Client = new PrivateValueClient(() => _started.Task, OpenPatience)
        {
            Users = users is null ? null : new ScopedUsers(users, own: null),
        };
    }

    public PrivateValueClient Client { get; }

    /// <summary>Null until the start, and if the client refuses all calls.</summary>
    public Holder? Holder => _started.Task.IsCompletedSuccessfully ? _started.Task.GetAwaiter().GetResult() : null;

    /// <summary>The client works from here on, so that the application's own hosted services can use it while they start.</summary>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        try
        {
            // A host without a grant, such as an observer's, acts for no member.
            if (!_hosted.IsEnabled || !_hosted.HasGrant)
            {
                _started.SetException(Refusals.Of(
                    PrivateValueProblem.ValueForbidden, "this host has no private values, because it has no grant or they are disabled"));
                if (DocumentHost.IsAsked || !_hosted.HasGrant || !_hosted.HasLeftovers)
                    return;
            }

            IValueFiles files = new MemoryFiles();
            if (!_hosted.IsInTest)
                (files, _lock) = _hosted.OpenFiles();
            IValueNetwork network = _hosted.IsInTest ? new MemoryNetwork() : new HttpsNetwork(_hosted.Address, _hosted.HostsOf);
            _holder = new Holder(_hosted.Client, files, network, _hosted.Hosts) { Grants = _hosted.IsInTest ? null : _hosted.NewGrants() };
            _started.TrySetResult(_holder);
        }
        catch (HotStuffException problem)
        {
            _started.TrySetException(problem);
            _failure?.Tell(problem);
            throw;
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The replica has its address by now, whichever was added first.</summary>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        if (_holder is not { } holder || cancellationToken.IsCancellationRequested)
            return;
        var synchronizer = new Synchronizer(holder, _hosted.IsInTest ? null : stopping => _hosted.Directories.TidyAsync(holder, stopping));
        try
        {
            var contact = await synchronizer.ListenAsync(cancellationToken);
            if (!_hosted.IsInTest)
                LogListening(_log, contact.Port);
        }
        catch (Exception problem) when (problem is IOException or SocketException or SettingsException)
        {
            var told = problem as SettingsException
                ?? new SettingsException($"{PrivateValueOptions.Section}:Listen: {problem.Message}", problem);
            _failure?.Tell(told);
            throw told;
        }

        _host = new ValueHost(holder, synchronizer)
        {
            Warn = problem => LogProblem(_log, problem),
            Counters = () => _hosted.Node?.Counters,
        };
        _running = Task.Run(() => _host.RunAsync(_stopping.Token), CancellationToken.None);
    }

    /// <summary>Ends the work before the replica stops.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        await _stopping.CancelAsync();
    }

    public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_host?.Report.Problems is [_, ..] problems
            ? HealthCheckResult.Degraded(string.Join("; ", problems))
            : HealthCheckResult.Healthy());

    public async ValueTask DisposeAsync()
    {
        await CallerContext.LeaveAsync();
        await _stopping.CancelAsync();
        await _running;
        if (Interlocked.Exchange(ref _holder, null) is { } holder)
            await holder.Network.DisposeAsync();
        Interlocked.Exchange(ref _lock, null)?.Dispose();
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    [LoggerMessage(1, LogLevel.Information, "private values on port {Port}")]
    private static partial void LogListening(ILogger log, int port);

    [LoggerMessage(2, LogLevel.Warning, "private values: {Problem}")]
    private static partial void LogProblem(ILogger log, string problem);
}

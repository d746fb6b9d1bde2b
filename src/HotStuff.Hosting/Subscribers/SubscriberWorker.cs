using HotStuff.Consensus;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Feeds a subscriber while the host runs, and starts again after a failure, which must never stop the host's replica.</summary>
internal abstract class SubscriberWorker<T>(IServiceProvider services) : BackgroundService, IHealthCheck
    where T : class, ISubscriber
{
    private readonly Backoff _pauses = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(15));
    private volatile string? _problem = "it has not started";
    private TimeSpan _pause;

    protected SubscriberCalls<T> Calls { get; } = services.GetRequiredService<SubscriberCalls<T>>();

    protected ILogger Log { get; } = services.GetRequiredService<ILogger<T>>();

    public static void Add<TWorker>(IServiceCollection services, string check)
        where TWorker : SubscriberWorker<T>
    {
        services.AddSingleton<TWorker>().AddHostedService(provider => provider.GetRequiredService<TWorker>());
        services.AddOptions<HealthCheckServiceOptions>().Configure(health => health.Registrations.Add(new HealthCheckRegistration(
            $"{check}-{typeof(T)}", provider => provider.GetRequiredService<TWorker>(), HealthStatus.Degraded, tags: null)));
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((Calls.IsStuck ? "a call has not returned for a minute" : _problem) is { } problem
            ? HealthCheckResult.Degraded($"{typeof(T).Name}: {problem}")
            : HealthCheckResult.Healthy());

    /// <summary>Continues from what the subscriber has stored. It is called again when it returns or throws.</summary>
    protected abstract Task FollowAsync(CancellationToken stopping);

    protected void NoteProgress(string? problem = null) => (_problem, _pause) = (problem, TimeSpan.Zero);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Whatever the order of the services, the subscriber starts after the replica and the database, and stops before them.
        var host = services.GetRequiredService<IHostApplicationLifetime>();
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, host.ApplicationStopping);
        using var started = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token, host.ApplicationStarted);
        await Task.Delay(Timeout.Infinite, started.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!stopping.IsCancellationRequested && !DocumentHost.IsAsked)
        {
            try
            {
                await FollowAsync(stopping.Token);
            }
            catch (Exception failure)
            {
                if (stopping.IsCancellationRequested)
                    return;
                // A database's message can quote a private value, and health is often public.
                (_problem, _pause) = ($"it has failed with {failure.GetType().Name}: see the log", _pauses.After(_pause));
                Log.SubscriberFailed(failure, _pause.TotalSeconds);
                await Task.Delay(_pause, TimeProvider.System, stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}

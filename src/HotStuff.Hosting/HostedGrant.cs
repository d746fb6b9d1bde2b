using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Reports the grant of a host's client in the host's log, metrics and health checks.</summary>
internal sealed class HostedGrant(
    IHotStuffClient client, ILoggerFactory loggers, IHostApplicationLifetime host, ReplicaService? replica = null)
    : IHostedService, IHealthCheck, IDisposable
{
    private readonly GrantCheck? _check = GrantCheck.Of(client);
    private CredentialWatch? _watch;

    private string? WhyUnusableWithoutGrant => ClientCapabilities.Of(client).Source switch
    {
        ObserverClient observer => observer.Own.WhyUnreadable,
        ReconnectingClient { Options.LacksGrant: true } => RightsCommand.NoGrant,
        _ => null,
    };

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // The replica may start after this service.
        if (ClientCapabilities.Of(client).Reconnecting is { Options.Credentials: { } credentials })
            _ = host.ApplicationStarted.Register(() => Watch(credentials));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        (_check is null ? WhyUnusableWithoutGrant : await _check.WhyInvalidAsync()) is { } problem
            ? HealthCheckResult.Unhealthy(problem)
            : HealthCheckResult.Healthy();

    public void Dispose() => _watch?.Dispose();

    private void Watch(ClientCredentials credentials)
    {
        var log = loggers.CreateLogger(HostedReplica.LogCategory);
        _watch = credentials.CreateWatch(log.CredentialProblem, log.CredentialRenewed);
        if (replica?.Replica?.Node is IOperatedNode node)
            _watch.PublishIn(node.Expiries);
        else
            _watch.PublishAs(credentials.Grant.Name);
    }
}

using HotStuff.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.Hosting;

/// <summary>Fails while the host's client reaches too few replicas, whatever the state of the host's own replica.</summary>
internal sealed class ClientHealthCheck(IHotStuffClient client) : IHealthCheck
{
    private readonly ReachCheck? _check = ReachCheck.Of(client);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        _check is not null && await _check.WhyTooFewAsync().WaitAsync(cancellationToken) is { } problem
            ? HealthCheckResult.Unhealthy($"the host's client cannot reach the chain: {PlainText.Of(problem)}")
            : HealthCheckResult.Healthy();
}

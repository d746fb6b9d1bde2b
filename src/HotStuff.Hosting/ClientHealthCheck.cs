using HotStuff.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.Hosting;

/// <summary>Fails while the host's client can send nothing, whatever the state of the host's own replica.</summary>
internal sealed class ClientHealthCheck(ReplicaCondition code, Func<Task<string?>> why) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        ReplicaHealthCheck.ResultOf(await why().WaitAsync(cancellationToken) is { } cause ? [new(code) { Detail = cause }] : []);
}

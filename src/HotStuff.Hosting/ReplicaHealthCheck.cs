using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.Hosting;

/// <summary>Reports liveness, or readiness as <c>/readyz</c> does.</summary>
internal sealed class ReplicaHealthCheck(ReplicaService service, bool isReadiness) : IHealthCheck
{
    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var (isRunning, readiness) = await service.LookAsync().WaitAsync(cancellationToken);
        return (isReadiness ? readiness.IsReady : isRunning)
            ? HealthCheckResult.Healthy()
            : new HealthCheckResult(context.Registration.FailureStatus, isRunning ? readiness.Reason : "the replica is not running");
    }
}

using HotStuff.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.Hosting;

/// <summary>Reports liveness, or readiness as <c>/readyz</c> does.</summary>
internal sealed class ReplicaHealthCheck(ReplicaService service, IHotStuffClient? client, bool isReadiness) : IHealthCheck
{
    private bool IsReadObserver => ClientCapabilities.Of(client).Source is ObserverClient { Own.WhyUnreadable: null };

    /// <summary>A finding that does not fail readiness degrades the host.</summary>
    public static HealthCheckResult ResultOf(IReadOnlyList<Finding> findings, HealthStatus failure = HealthStatus.Unhealthy) =>
        findings.Count == 0
            ? HealthCheckResult.Healthy()
            : new(findings.Any(one => one.FailsReadiness) ? failure : HealthStatus.Degraded, PlainText.Of(string.Join(". ", findings)));

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (!isReadiness)
            return ResultOf(service.IsRunning ? [] : [new(ReplicaCondition.NotRunning)], context.Registration.FailureStatus);
        var findings = await service.CheckAsync().WaitAsync(cancellationToken);
        // A load balancer must keep sending it queries. That is most important while the validators are down.
        return findings is [{ Code: ReplicaCondition.TooFewPeers or ReplicaCondition.Behind } first, ..] && IsReadObserver
            ? HealthCheckResult.Degraded($"the observer's responses may be old: {first}")
            : ResultOf(findings, context.Registration.FailureStatus);
    }
}

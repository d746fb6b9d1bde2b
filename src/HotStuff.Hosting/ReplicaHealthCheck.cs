using HotStuff.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.Hosting;

/// <summary>Reports liveness, or readiness as <c>/readyz</c> does.</summary>
internal sealed class ReplicaHealthCheck(ReplicaService service, IHotStuffClient? client, bool isReadiness) : IHealthCheck
{
    private bool IsReadObserver => ClientCapabilities.Of(client).Source is ObserverClient { Own.WhyUnreadable: null };

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var (isRunning, readiness) = await service.LookAsync().WaitAsync(cancellationToken);
        // A load balancer must keep sending it queries. That is most important while the validators are down.
        if (isReadiness && readiness.Condition is ReplicaCondition.TooFewPeers or ReplicaCondition.Behind && IsReadObserver)
            return HealthCheckResult.Degraded($"the observer's responses may be old: {readiness.Reason}");
        if (!(isReadiness ? readiness.IsReady : isRunning))
            return new HealthCheckResult(context.Registration.FailureStatus, isRunning ? readiness.Reason : "the replica is not running");
        return isReadiness && await WarnOfResponsesAsync().WaitAsync(cancellationToken) is { } warning
            ? HealthCheckResult.Degraded(warning)
            : HealthCheckResult.Healthy();
    }

    /// <summary>If the replica's owner is a member, only its share counts. Otherwise one member could degrade the hosts of all.</summary>
    private async Task<string?> WarnOfResponsesAsync()
    {
        if (service.Replica?.Node is not { } node || await service.ReportAsync() is not { Responses: { } shares })
            return null;
        if (service.Typed is { } machine && node.WouldMoveToDisk(machine))
            return "the chain now has a response quota, which can fill the memory: restart this replica to move its state to disk";
        var owner = node.Configuration.Limits.Owners.Of(node.Self)?.Id;
        var isMember = shares.Any(share => share.Owner == owner);
        return shares.Where(share => share.IsNearlyFull && (!isMember || share.Owner == owner)).Select(Describe).FirstOrDefault();

        string Describe(StateMachine.ResponseShare share) =>
            $"the stored responses of {node.Genesis.NamesIn(node.Configuration).Of(share.Owner) ?? share.Owner} "
            + FormattableString.Invariant($"take {share.Used} of {share.Limit} bytes (commands: {share.Commands}): ")
            + "docs/operate/request-identifiers.md, \"When a share fills up\"";
    }
}

using HotStuff.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Hosting;

/// <summary>Fails while the host's client can send nothing, whatever the state of the host's own replica.</summary>
internal sealed class ClientHealthCheck(Func<Task<Finding?>> check) : IHealthCheck
{
    public static ClientHealthCheck OfGrant(ClientHealth client) =>
        new(async () => Found(Unreadable, client.WhyUnreadable) ?? Found(ClientDenied, await client.WhyDeniedAsync()));

    public static ClientHealthCheck OfConnections(ClientHealth client) =>
        new(async () => Found(ClientCutOff, await client.WhyCutOffAsync()));

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        ReplicaHealthCheck.ResultOf(await check().WaitAsync(cancellationToken) is { } finding ? [finding] : []);

    private static Finding? Found(ReplicaCondition code, string? cause) => cause is null ? null : new(code) { Detail = cause };
}

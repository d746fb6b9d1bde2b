using HotStuff.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.Hosting;

/// <summary>Health checks of the replica in a host.</summary>
public static class HotStuffHealthChecksBuilderExtensions
{
    /// <summary>Adds a readiness check and a liveness check.</summary>
    /// <remarks>
    /// <paramref name="name"/>, tagged <c>ready</c>, is healthy when the replica has caught up and reaches a quorum. The same name plus
    /// <c>-live</c>, tagged <c>live</c>, is healthy while the replica runs. The first is degraded when the stored responses of a
    /// typed service approach their limit, and while an observer that serves its host's reads is disconnected or behind.
    /// </remarks>
    public static IHealthChecksBuilder AddHotStuffReplica(this IHealthChecksBuilder builder, string name = "hotstuff")
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(Check(name, "ready", isReadiness: true)).Add(Check($"{name}-live", "live", isReadiness: false));
    }

    private static HealthCheckRegistration Check(string name, string tag, bool isReadiness) => new(
        name,
        services => new ReplicaHealthCheck(
            services.GetRequiredService<ReplicaService>(), services.GetService<IHotStuffClient>(), isReadiness),
        HealthStatus.Unhealthy,
        [tag]);
}

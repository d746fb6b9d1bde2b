using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace HotStuff.PrivateValues;

/// <summary>Adds private values to a .NET host.</summary>
public static class PrivateValueServices
{
    /// <summary>
    /// Adds a <see cref="PrivateValueClient"/>, and the background work that delivers and erases this member's values. The host needs
    /// <c>AddTypedReplica</c> or <c>AddTypedClient</c>.
    /// </summary>
    public static IServiceCollection AddPrivateValues(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.Any(service => service.ServiceType == typeof(ValueService)))
            return services;
        services.AddOptions<HealthCheckServiceOptions>().Configure(health => health.Registrations.Add(new HealthCheckRegistration(
            "hotstuff-private-values", provider => provider.GetRequiredService<ValueService>(), HealthStatus.Degraded, tags: null)));
        return services
            .AddSingleton<HostedValues>()
            .AddSingleton<ValueService>()
            .AddSingleton(provider => provider.GetRequiredService<ValueService>().Client)
            .AddHostedService(provider => provider.GetRequiredService<ValueService>());
    }
}

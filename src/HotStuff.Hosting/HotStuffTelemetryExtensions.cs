using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace HotStuff.Hosting;

/// <summary>OpenTelemetry metrics and traces of the replica and the client.</summary>
public static class HotStuffTelemetryExtensions
{
    /// <summary>
    /// Collects the meter <c>HotStuff</c> (<see cref="NodeInstruments.MeterName"/>). Status values are up to 5 seconds old; counts and
    /// durations are exact.
    /// </summary>
    public static MeterProviderBuilder AddHotStuffInstrumentation(this MeterProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddMeter(NodeInstruments.MeterName);
    }

    /// <summary>
    /// Collects the source <c>HotStuff</c> (<see cref="CommandTraces.SourceName"/>), and makes <c>hotstuff.traces.enabled</c> default to
    /// on. A client's commands join the caller's trace, on the replicas too. <c>hotstuff.traces.sample</c> sets the fraction of batches
    /// that also get a trace of their own.
    /// </summary>
    public static TracerProviderBuilder AddHotStuffInstrumentation(this TracerProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder
            .ConfigureServices(services => services.AddSingleton(new ReplicaDefault("hotstuff.traces.enabled", "on")))
            .AddSource(CommandTraces.SourceName);
    }
}

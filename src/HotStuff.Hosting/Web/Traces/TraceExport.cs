using HotStuff.Consensus;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace HotStuff.Web;

/// <summary>Sends the spans of <see cref="CommandTraces"/> to a collector, by OTLP over HTTP.</summary>
internal static class TraceExport
{
    /// <summary>Starts exporting; null if traces are disabled or have no endpoint.</summary>
    public static IDisposable? Start(TracesSettings settings, ReplicaId replica) => settings is { Enabled: true, Endpoint: { } endpoint }
        ? Sdk.CreateTracerProviderBuilder()
            .AddSource(CommandTraces.SourceName)
            .ConfigureResource(resource =>
                resource.AddService("hotstuff", serviceInstanceId: replica.ToString(), autoGenerateServiceInstanceId: false))
            .AddOtlpExporter(exporter =>
            {
                exporter.Endpoint = endpoint;
                exporter.Protocol = OtlpExportProtocol.HttpProtobuf;
            })
            .Build()
        : null;
}

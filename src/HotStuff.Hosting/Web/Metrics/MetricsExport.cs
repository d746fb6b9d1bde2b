using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace HotStuff.Web;

/// <summary>Serves the meters <c>HotStuff</c> and <c>System.Runtime</c> in the text format of Prometheus.</summary>
/// <param name="metrics">Null in a process without a replica.</param>
internal sealed class MetricsExport(NodeMetrics? metrics) : IDisposable
{
    // Slightly above the number of label combinations of any instrument but those of requests and members. Series are preallocated, so
    // the default of 2000 would take megabytes.
    private const int MaxSeries = 64;
    private const int MaxMembers = 512;

    private readonly MeterProvider _provider = Sdk.CreateMeterProviderBuilder()
        // By default the SDK reads the environment, where OTEL_SDK_DISABLED would silence all alerts.
        .ConfigureServices(services => services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build()))
        .AddMeter(NodeInstruments.MeterName, "System.Runtime")
        .AddView(instrument => metrics?.IsOfAnotherNode(instrument) == true ? MetricStreamConfiguration.Drop
            : instrument is Histogram<double> or Histogram<int> ? null
            : instrument.Name is NodeMetrics.ValidatorWorking or NodeMetrics.ValidatorSlow or NodeMetrics.ValidatorUnpaid
                ? new MetricStreamConfiguration { CardinalityLimit = Consensus.Committee.MaxSize + MaxSeries }
            : instrument.Name is NodeMetrics.Requests or NodeMetrics.RequestTime or NodeMetrics.TableOperations
                ? new MetricStreamConfiguration { CardinalityLimit = Math.Max(MaxSeries, metrics?.RequestSeries ?? 0) }
            : instrument.Name is NodeMetrics.StorageUsed or NodeMetrics.HistoryUsed
                or NodeMetrics.ResponsesUsed or NodeMetrics.ResponsesLimit or NodeMetrics.HungHeight or NodeMetrics.BannedReads
                ? new MetricStreamConfiguration { CardinalityLimit = MaxMembers }
            : new MetricStreamConfiguration { CardinalityLimit = MaxSeries })
        .AddPrometheusExporter(exporter => (exporter.ScopeInfoEnabled, exporter.TargetInfoEnabled) = (false, false))
        .Build();

    public NodeMetrics? Metrics => metrics;

    /// <summary>Each scrape refreshes the metrics first.</summary>
    public void Map(IEndpointRouteBuilder routes, string path) => routes.MapPrometheusScrapingEndpoint(
        path,
        _provider,
        branch => branch.Use(async (context, next) =>
        {
            if (metrics is not null)
                await metrics.RefreshAsync();
            await next(context);
        }),
        optionsName: null);

    public void Dispose()
    {
        _provider.Dispose();
        metrics?.Dispose();
    }
}

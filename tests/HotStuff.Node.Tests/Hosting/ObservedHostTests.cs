using System.Diagnostics;
using HotStuff.Hosting.Tests.Support;
using HotStuff.Operator;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace HotStuff.Hosting.Tests;

/// <summary>How a replica appears in its host's log, health checks, metrics and traces.</summary>
[Collection(nameof(Alone))]
[Trait("Run", "long")]
public sealed class ObservedHostTests : IDisposable
{
    private readonly TestChain _chain = new();

    public void Dispose() => _chain.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task Health_says_whether_the_replica_runs_and_whether_it_is_ready()
    {
        using var host = _chain.Host(services: services => services.AddHealthChecks().AddHotStuffReplica());
        Assert.Equal((HealthStatus.Unhealthy, HealthStatus.Unhealthy), await HealthAsync(host));

        await host.StartAsync();
        await Eventually.Holds(async () => await HealthAsync(host) == (HealthStatus.Healthy, HealthStatus.Healthy), "the replica is ready");

        host.Services.GetRequiredService<ReplicaService>().Replica!.Node.Pause();
        Assert.Equal((HealthStatus.Healthy, HealthStatus.Unhealthy), await HealthAsync(host));

        await host.StopAsync();
        Assert.Equal((HealthStatus.Unhealthy, HealthStatus.Unhealthy), await HealthAsync(host));
    }

    [Fact]
    public async Task Log_entries_have_a_class_category_and_structured_values()
    {
        using var host = _chain.Host();
        await host.StartAsync();
        await host.StopAsync();

        var lines = host.Services.GetRequiredService<LogLines>().All;
        var ready = Assert.Single(lines, line => line.Text.StartsWith("ready: counter", StringComparison.Ordinal));
        Assert.Equal(("HotStuff.Hosting", LogLevel.Information), (ready.Category, ready.Level));
        var starting = Assert.Single(lines, line => line.Text == "starting in view 1 at height 0");
        Assert.Equal("HotStuff.Cluster.ConsensusActor", starting.Category);
        Assert.Contains(starting.Fields, field => field.Value?.ToString() == "1");
        Assert.Equal("{OriginalFormat}", starting.Fields[^1].Key);
    }

    [Fact]
    public async Task An_operator_changes_the_level_whatever_the_hosts_filters_say()
    {
        using var host = _chain.Host(services: services => services.AddLogging(logging => logging
            .AddFilter<LogLines>("HotStuff.Cluster", LogLevel.Warning)));
        var loggers = host.Services.GetRequiredService<ILoggerFactory>();
        var log = new ReplicaLog(loggers, "r0", "info", host.Services.GetRequiredService<LogLevelOverride>());
        var actor = log.CreateLogger("HotStuff.Cluster.ConsensusActor");

        Write("before");
        log.Level = "debug";
        Write("while");
        log.Level = "error";
        Write("after");

        Assert.Equal(["while"], host.Services.GetRequiredService<LogLines>().All.Select(line => line.Text));
        await using var tail = log.TailAsync(ILogControl.MaxPast).GetAsyncEnumerator();
        Assert.True(await tail.MoveNextAsync());
        Assert.EndsWith(" DBG r0 while", tail.Current, StringComparison.Ordinal);

        void Write(string text) => actor.Log(LogLevel.Debug, default, text, exception: null, (state, _) => state);
    }

    [Fact]
    public async Task The_debug_level_of_the_host_applies_to_the_replica()
    {
        using var host = _chain.Host(services: services => services.AddLogging(logging => logging.SetMinimumLevel(LogLevel.Debug)));
        await Task.CompletedTask;

        Assert.Equal("debug", host.Services.GetRequiredService<ReplicaConfiguration>().Read().LogLevel);
    }

    [Theory]
    [InlineData("off")]
    [InlineData("on")]
    [Trait("Run", "long")]
    public async Task The_hosts_OpenTelemetry_gets_metrics_and_traces_with_and_without_the_HTTP_port(string http)
    {
        var exported = new Exported();
        using var metrics = Sdk.CreateMeterProviderBuilder()
            .AddHotStuffInstrumentation()
            .AddReader(new BaseExportingMetricReader(exported))
            .Build();
        using var traces = Sdk.CreateTracerProviderBuilder().AddHotStuffInstrumentation().AddProcessor(new Spans(exported)).Build();
        var settings = _chain.Settings();
        settings["HotStuff:Http:Enabled"] = http;
        settings["HotStuff:Traces:Sample"] = "1";
        using var host = _chain.Host(
            settings, services => services.ConfigureOpenTelemetryTracerProvider(traces => traces.AddHotStuffInstrumentation()));
        await host.StartAsync();

        await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 1);

        await Eventually.Holds(
            () => metrics.ForceFlush() && exported.Metrics.Contains("hotstuff.committed_height"), "what the replica was asked for");
        Assert.Contains("hotstuff.commit_latency", exported.Metrics);
        await Eventually.Holds(() => exported.Spans.Contains("executed"), "spans");
        await host.StopAsync();
    }

    private static async Task<(HealthStatus Live, HealthStatus Ready)> HealthAsync(IHost host)
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return (report.Entries["hotstuff-live"].Status, report.Entries["hotstuff"].Status);
    }

    /// <summary>Collects the names of the metrics that were exported with a value.</summary>
    private sealed class Exported : BaseExporter<Metric>
    {
        private readonly HashSet<string> _metrics = new(StringComparer.Ordinal);
        private readonly HashSet<string> _spans = new(StringComparer.Ordinal);

        public IReadOnlySet<string> Metrics => Copy(_metrics);

        public IReadOnlySet<string> Spans => Copy(_spans);

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
                Add(_metrics, metric.Name);
            return ExportResult.Success;
        }

        public void Add(Activity span) => Add(_spans, span.DisplayName);

        private static HashSet<string> Copy(HashSet<string> names)
        {
            lock (names)
                return [.. names];
        }

        private static void Add(HashSet<string> names, string name)
        {
            lock (names)
                names.Add(name);
        }
    }

    private sealed class Spans(Exported exported) : BaseProcessor<Activity>
    {
        public override void OnEnd(Activity data) => exported.Add(data);
    }
}

using System.Diagnostics.Metrics;
using HotStuff.Cluster;
using HotStuff.Hosting.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting.Tests;

/// <summary>The throwaway chain before a replica's first start.</summary>
[Collection(nameof(Alone))]
public sealed class WarmUpTests : IDisposable
{
    private readonly TestChain _chain = new();

    public void Dispose() => _chain.Dispose();

    [Fact]
    public async Task A_replica_warms_up_only_when_its_settings_say_so()
    {
        using var host = _chain.Host();

        Assert.Null(await RunAsync(host));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_warm_up_ends_at_its_time_limit_and_is_skipped_once_a_replica_has_voted()
    {
        using (var first = Host("1 ms"))
            Assert.EndsWith("timed out", await RunAsync(first), StringComparison.Ordinal);

        using var second = Host("1 ms");
        Assert.Null(await RunAsync(second));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_complete_warm_up_leaves_nothing_in_the_state_the_metrics_or_the_log()
    {
        var measurements = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, listening) =>
        {
            if (instrument.Meter.Name == NodeInstruments.MeterName)
                listening.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => Interlocked.Increment(ref measurements));
        listener.SetMeasurementEventCallback<int>((_, commands, _, _) => Interlocked.Add(ref measurements, commands));
        listener.Start();
        using var host = Host("2 m");
        var log = host.Services.GetRequiredService<LogLines>();

        await host.StartAsync();

        Assert.Equal(0, measurements);
        Assert.Equal(0, host.Services.GetRequiredService<ReplicaService>().Replica!.Node.Counters.CommandsCommitted);
        Assert.Equal(5, await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 5));
        await host.StopAsync();
        Assert.NotEqual(0, measurements);
        Assert.Single(log.All, line => line.Text.StartsWith("starting in view", StringComparison.Ordinal));
        Assert.Matches(@"^warm-up of \d{3,} blocks in .* s: complete$", LineOfWarmUp(log));
    }

    private static async Task<string?> RunAsync(IHost host)
    {
        await host.StartAsync();
        await Counter.AddAsync(host.Services.GetRequiredService<IHotStuffClient>(), 1);
        await host.StopAsync();
        return LineOfWarmUp(host.Services.GetRequiredService<LogLines>());
    }

    private static string? LineOfWarmUp(LogLines log) =>
        log.All.SingleOrDefault(line => line.Text.StartsWith("warm-up", StringComparison.Ordinal))?.Text;

    private IHost Host(string warmUp)
    {
        var settings = _chain.Settings();
        settings["HotStuff:WarmUp"] = warmUp;
        return _chain.Host(settings);
    }
}

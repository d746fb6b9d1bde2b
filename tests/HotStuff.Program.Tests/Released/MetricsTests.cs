using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using HotStuff.Cluster;

namespace HotStuff.Released.Tests;

/// <summary>What dashboards, alerts and collectors know by name.</summary>
[Collection(nameof(SingleNodeTests))]
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed partial class MetricsTests(SingleNode node)
{
    private const RegexOptions Options = RegexOptions.Multiline | RegexOptions.ExplicitCapture;

    [Fact]
    public async Task Every_metric_is_served_with_its_type_and_labels()
    {
        // Histograms and exceptions are there once there was one.
        await node.PutAsync();
        GC.Collect();
        Assert.Throws<InvalidOperationException>(Fail);

        var metrics = await node.Client.GetStringAsync("/metrics");

        ReleasedList.Holds("metrics.txt",
        [
            .. Type().Matches(metrics).Select(match => $"{match.Groups["name"].Value} {match.Groups["type"].Value}"),
            .. from sample in Sample().Matches(metrics)
               from label in Label().Matches(sample.Groups["labels"].Value)
               let key = label.Groups["key"].Value
               // Reasons are written into alerts, too.
               select $"{sample.Groups["name"].Value} {key}{(key is "reason" or "source" ? $"={label.Groups["value"].Value}" : "")}",
        ]);
    }

    [Fact]
    public async Task Every_instrument_is_there_with_its_kind_and_unit()
    {
        // Some are made by the first command.
        await node.PutAsync();
        var instruments = new List<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == NodeInstruments.MeterName)
                instruments.Add($"{instrument.Name} {KindOf(instrument)} {instrument.Unit}".TrimEnd());
        };
        listener.Start();

        ReleasedList.Holds("instruments.txt", instruments);
    }

    // This node lacks the metrics of disks, archives and quotas. The web server's tests check that the manual lists what is served.
    [Fact]
    public void Every_documented_metric_keeps_its_name_and_type() => ReleasedList.Holds(
        "documented-metrics.txt",
        Row().Matches(Checkout.Read("docs/reference/metrics.md")).SelectMany(
            row => row.Groups["name"].Captures.Select(name => $"{name.Value} {row.Groups["type"].Value.ToLowerInvariant()}")));

    private static void Fail() => throw new InvalidOperationException("counted by the runtime");

    // Whether it is observed or told makes no difference to who collects.
    private static string KindOf(Instrument instrument) =>
        instrument.GetType().Name.Split('`')[0].Replace("Observable", "", StringComparison.Ordinal);

    [GeneratedRegex(@"^\* (?<type>Gauge|Counter|Histogram)s:( `(?<name>[a-z0-9_]+)`,?)+", Options, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Row();

    [GeneratedRegex("^# TYPE (?<name>(hotstuff|dotnet)[^ ]*) (?<type>[a-z]+)", Options, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Type();

    [GeneratedRegex(@"^(?<name>(hotstuff|dotnet)\w*)\{(?<labels>[^}]*)\}", Options, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Sample();

    [GeneratedRegex("(?<key>[a-z_]+)=\"(?<value>[^\"]*)\"", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Label();
}

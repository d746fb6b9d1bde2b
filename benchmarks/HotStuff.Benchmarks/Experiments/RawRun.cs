using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Cluster;

namespace HotStuff.Benchmarks;

/// <summary>One run's result, as stored in <c>raw/</c>.</summary>
internal sealed record RawRun
{
    public required string Experiment { get; init; }

    /// <summary>Value labels by axis.</summary>
    public required IReadOnlyDictionary<string, string> Labels { get; init; }

    /// <summary>Counted from 1.</summary>
    public required int Repeat { get; init; }

    /// <summary>The arguments of <c>bench</c>.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    public required DateTimeOffset MeasuredAt { get; init; }

    public required string Machine { get; init; }

    /// <summary>The version of the program that made the run; null if the file does not record it.</summary>
    public string? Version { get; init; }

    /// <summary>Null if the run succeeded.</summary>
    public string? Failure { get; init; }

    /// <summary>Null if the run aborted.</summary>
    public BenchReport? Report { get; init; }

    /// <summary>Null if the run aborted.</summary>
    public LatencyRecorder? Latencies { get; init; }

    /// <summary>The measurement window in equal time slots.</summary>
    public IReadOnlyList<TimelineRow> Slots { get; init; } = [];

    public double SlotSeconds { get; init; }

    /// <summary>The throughput as a fraction of the baseline's. It is not stored, because either run may be repeated.</summary>
    [JsonIgnore]
    public double? Retained { get; init; }

    /// <exception cref="ProblemException">The file is unreadable or malformed.</exception>
    public static RawRun Load(string path)
    {
        try
        {
            return JsonSerializer.Deserialize<RawRun>(File.ReadAllText(path), JsonReport.Format) ?? throw new JsonException("it is null");
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new ProblemException($"{path} is not the result of a run ({e.Message.Split('\n')[0]}); remove it to run it again");
        }
    }

    /// <summary>Writes the file atomically.</summary>
    public void Save(string path)
    {
        var unfinished = path + ".tmp";
        File.WriteAllText(unfinished, JsonReport.ToText(this) + "\n");
        File.Move(unfinished, path, overwrite: true);
    }

    /// <summary>The numeric value of an option or axis, or null. A duration is in milliseconds.</summary>
    public double? Number(string name)
    {
        var option = Arguments.SkipWhile(word => word != $"--{name}").Skip(1).FirstOrDefault();
        var text = option ?? Labels.GetValueOrDefault(name) ?? "";
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number
            : Units.TryParseDuration(text, out var duration, out _) ? duration.TotalMilliseconds
            : null;
    }

    public bool Has(IEnumerable<KeyValuePair<string, string>> labels) =>
        labels.All(label => Labels.GetValueOrDefault(label.Key) == label.Value);

    public string Series(IReadOnlyList<string> axes) =>
        string.Join(", ", axes.Select(axis => Label(axis, Labels.GetValueOrDefault(axis, "?"))));

    // A value that starts with a digit gets the name of its axis, because a bare number would be ambiguous.
    private static string Label(string axis, string value) => value.Length > 0 && char.IsAsciiDigit(value[0]) ? $"{axis} {value}" : value;
}

/// <summary>A measured quantity.</summary>
/// <param name="Name">Its key in definitions and files.</param>
/// <param name="Label">Its chart label, with unit.</param>
/// <param name="Of">Reads it from a run; null if absent.</param>
internal sealed record Metric(string Name, string Label, Func<RawRun, double?> Of)
{
    private const double Micro = 1e6;

    public static IReadOnlyList<Metric> All { get; } =
    [
        Reported("offered_rps", "offered, commands/s", report => report.OfferedRps),
        Reported("throughput_rps", "throughput, commands/s", report => report.ThroughputRps),
        Reported("goodput_rps", "goodput, commands/s", report => report.GoodputRps),
        Reported("client_limit_rejected", "refused by the clients' own limit", report => report.ClientLimitRejected),
        Reported("rejected", "refused by the replicas", report => report.Rejected),
        Reported("segments_refused", "messages refused for the moment", report => report.SegmentsRefused),
        Reported("mean_ms", "latency, mean (ms)", report => report.LatencyMs.Mean),
        Reported("stddev_ms", "latency, standard deviation (ms)", report => report.LatencyMs.Stddev),
        Reported("p50_ms", "latency, median (ms)", report => report.LatencyMs.P50),
        Reported("p95_ms", "latency, 95th percentile (ms)", report => report.LatencyMs.P95),
        Reported("p99_ms", "latency, 99th percentile (ms)", report => report.LatencyMs.P99),
        Reported("max_ms", "latency, longest (ms)", report => report.LatencyMs.Max),
        Reported("send_delay_p99_ms", "clients late, 99th percentile (ms)", report => report.SendDelayMs?.P99),
        Reported("mean_batch", "commands in a block", report => report.MeanBatch),
        Reported("timeouts", "views given up", report => report.Timeouts),
        Reported("views_per_s", "views/s", report => report.Nodes.Max(node => node.ViewsPerS)),
        Reported("flushes_per_s", "flushes/s of a replica", report => report.Nodes.Average(node => node.FlushesPerS)),
        Reported("replica_user_us", "replicas outside the kernel (µs/command)", report =>
            PerCommand(report, report.Nodes.Sum(node => node.CpuUserS))),
        Reported("replica_system_us", "replicas in the kernel (µs/command)", report =>
            PerCommand(report, report.Nodes.Sum(node => node.CpuSystemS))),
        Reported("client_user_us", "clients outside the kernel (µs/command)", report =>
            PerCommand(report, report.ClientUse.Sum(client => client.CpuUserS))),
        Reported("client_system_us", "clients in the kernel (µs/command)", report =>
            PerCommand(report, report.ClientUse.Sum(client => client.CpuSystemS))),
        Reported("rss_peak_mb", "memory of a replica, highest (MiB)", report => report.Nodes.Max(node => node.RssPeakMb)),
        Reported("gc_pause_ms", "garbage collector's pauses, longest of a replica in all (ms)", report =>
            report.Nodes.Max(node => node.GcPauseMs)),
        Reported("allocated_bytes_per_command", "allocated by a replica (bytes/command)", report =>
            report.Nodes.Average(node => node.AllocatedBytesPerCommand)),
        Reported("peer_bytes_per_command", "sent to replicas by one (bytes/command)", report =>
            report.Nodes.Average(node => node.WireBytesPerCommand?.PeersSent)),
        Reported("client_bytes_per_command", "sent to clients by a replica (bytes/command)", report =>
            report.Nodes.Average(node => node.WireBytesPerCommand?.ClientsSent)),
        new("outage_ms", "longest time without an answer (ms)", Outage),
        new("retained", "throughput retained", run => run.Retained),
    ];

    public static string Names => string.Join(", ", All.Select(metric => metric.Name));

    public static Metric? Find(string name) => All.FirstOrDefault(metric => metric.Name == name);

    private static Metric Reported(string name, string label, Func<BenchReport, double?> of) =>
        new(name, label, run => run.Report is { } report ? of(report) : null);

    private static double? PerCommand(BenchReport report, double? seconds) =>
        report.ThroughputRps > 0 ? seconds * Micro / (report.ThroughputRps * report.DurationS) : null;

    private static double? Outage(RawRun run)
    {
        var (longest, current) = (0, 0);
        foreach (var slot in run.Slots)
        {
            current = slot.Committed == 0 ? current + 1 : 0;
            longest = Math.Max(longest, current);
        }

        return run.Slots.Count == 0 ? null : longest * run.SlotSeconds * 1000;
    }
}

/// <summary>Statistics over the repeats of a combination.</summary>
internal readonly record struct Spread(double Median, double Min, double Max)
{
    public double[] Ends => [Min, Max];

    public Spread Map(Func<double, double> map) => new(map(Median), map(Min), map(Max));

    public static Spread? Of(IEnumerable<double?> figures)
    {
        var sorted = figures.OfType<double>().Order().ToArray();
        return sorted.Length == 0
            ? null
            : new Spread((sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2, sorted[0], sorted[^1]);
    }
}

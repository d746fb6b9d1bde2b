using Spectre.Console;

namespace HotStuff.Laboratory;

/// <summary>Prints a benchmark report.</summary>
internal static class ReportTable
{
    public static void Write(BenchReport report)
    {
        foreach (var line in report.Verdict?.Lines() ?? [])
            Terminal.Line(line);
        foreach (var line in ChangedSetting.Describe([report.ChangedSettings ?? []]))
            Terminal.Line($"changed: {line}");
        var latency = report.LatencyMs;
        var figures = FigureTable.Create();
        figures.AddRow(
            "cluster",
            $"{report.Replicas} replicas, {report.Protocol}, {report.Signatures}, {report.Durability}, "
            + $"batch {report.Batch}, {(report.Typed ? "typed counter" : $"payload {report.Payload}")}");
        if (report.InProcess)
            figures.AddRow("", "[yellow]replicas and clients share one process: for a quick check, not for measurements[/]");
        if (report.OfferedRps is { } offered)
            figures.AddRow(
                "offered",
                $"{offered:N0} commands/s, {report.Arrivals}; "
                + $"{report.ClientLimitRejected:N0} not sent because of the limit of {report.MaxOutstanding:N0} in flight per client");
        if (report.HostileClient is { } kind)
            figures.AddRow("hostile client", $"{kind}, {report.HostileBatches:N0} batches sent; the results count honest clients only");
        if (report.OccasionalCommands is { } occasional)
            figures.AddRow("occasional client", $"{occasional:N0} commands, which the results do not count");
        if (report.LastOwnerRps is { } last)
            figures.AddRow("last owner", $"{last:N0} commands/s; the results count the other owners only");
        figures.AddRow("throughput", $"[bold]{report.ThroughputRps:N0}[/] commands/s over {report.DurationS:0.0} s");
        if (report.LinkUse is { } use)
            figures.AddRow("link use", $"{use:0.00} of {report.Bandwidth:N0} bytes/s; whole blocks allow 1/{report.Replicas - 1}");
        figures.AddRow(
            "latency (ms)",
            $"mean {latency.Mean:0.0}, sd {latency.Stddev:0.0}, "
            + $"p50 {latency.P50:0.0}, p95 {latency.P95:0.0}, p99 {latency.P99:0.0}, max {latency.Max:0.0}");
        figures.AddRow("commands", $"{report.Submitted:N0} submitted, {report.Committed:N0} committed, {report.Rejected:N0} rejected, "
            + $"{report.Lost:N0} lost, {report.Duplicated:N0} duplicated");
        if (report.SendDelayMs is { } late)
            figures.AddRow("of that late (ms)", $"before sending: mean {late.Mean:0.0}, p99 {late.P99:0.0}, max {late.Max:0.0}");
        figures.AddRow(
            "blocks",
            $"{report.Blocks:N0} in {report.Views:N0} views, {report.MeanBatch:0.0} commands each, {report.Timeouts:N0} timeouts");
        figures.AddRow("consistent", report.Consistent ? "[green]yes[/]" : "[red]no[/]");
        if (report.Verdict is { } verdict)
            figures.AddRow("linearizable", $"{(verdict.IsLinearizable ? "[green]yes[/]" : "[red]no[/]")}, {verdict.Summary}");
        Terminal.Output.Write(figures);

        var nodes = new FoldedTable(
            "replica", "cpu s", "rss MiB", "peak", "gc ms", "B/command", "wire B/command",
            "flushes/s", "views/s", "height", "state digest");
        foreach (var node in report.Nodes)
        {
            nodes.AddRow(
                $"r{node.Id}",
                $"{node.CpuS:0.0}",
                $"{node.RssMb:0}",
                $"{node.RssPeakMb:0}",
                $"{node.GcPauseMs:0}",
                $"{node.AllocatedBytesPerCommand:N0}",
                $"{node.WireBytesPerCommand?.PeersSent + node.WireBytesPerCommand?.ClientsSent:N0}",
                $"{node.FlushesPerS:N0}",
                $"{node.ViewsPerS:N0}",
                $"{node.Height}",
                node.StateDigest?[..16] ?? (node.Height is not null ? "too large"
                    : node.Id >= report.Replicas - report.Crashed ? "never started" : "[yellow]does not answer[/]"));
        }

        Terminal.Output.Write(nodes);
    }
}

/// <summary>A table of names and values, in which only values wrap.</summary>
internal static class FigureTable
{
    public static Table Create() => new Table { Border = TableBorder.Simple, ShowHeaders = false }
        .AddColumn(new TableColumn("figure") { NoWrap = true })
        .AddColumn("value");
}

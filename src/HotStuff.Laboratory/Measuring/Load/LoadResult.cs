using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Serialization;

namespace HotStuff.Laboratory;

/// <summary>A time slot of the measurement.</summary>
/// <param name="Committed">Commands acknowledged in the slot.</param>
/// <param name="Latencies">Latencies of commands due in the slot; null if none.</param>
internal sealed record LoadSlot(long Committed, LatencyRecorder? Latencies)
{
    public static LoadSlot Sum(IEnumerable<LoadSlot> slots)
    {
        long committed = 0;
        LatencyRecorder? latencies = null;
        foreach (var slot in slots)
        {
            committed += slot.Committed;
            if (slot.Latencies is { } part)
                (latencies ??= LatencyRecorder.Coarse()).Add(part);
        }

        return new LoadSlot(committed, latencies);
    }
}

/// <summary>Client measurements of one or more processes. Counts include the warm-up unless noted.</summary>
internal sealed record LoadResult
{
    public long Submitted { get; init; }

    public long Committed { get; init; }

    /// <summary>Commands rejected permanently.</summary>
    public long Rejected { get; init; }

    /// <summary>Commands never sent because of the per-client limit.</summary>
    public long Limited { get; init; }

    /// <summary>Commands acknowledged within the measured time.</summary>
    public long Measured { get; init; }

    /// <summary>Latencies of commands due during measurement, counted from their due time.</summary>
    public required LatencyRecorder Latencies { get; init; }

    /// <summary>The lag of open-loop submissions behind their schedule.</summary>
    public required LatencyRecorder SendDelays { get; init; }

    /// <summary>The measurement window in equal time slots.</summary>
    public required IReadOnlyList<LoadSlot> Slots { get; init; }

    public double SlotSeconds { get; init; }

    /// <summary>Client batches rejected temporarily.</summary>
    public long SegmentsRefused { get; init; }

    /// <summary>Client batches resent.</summary>
    public long SegmentsResent { get; init; }

    /// <summary>Resource usage during measurement.</summary>
    public required IReadOnlyList<ProcessUse> Processes { get; init; }

    /// <summary>Commands with an unknown outcome.</summary>
    [JsonIgnore]
    public long Unanswered => Submitted - Committed - Rejected;

    public static LoadResult Sum(IReadOnlyList<LoadResult> parts) => new()
    {
        Submitted = parts.Sum(part => part.Submitted),
        Committed = parts.Sum(part => part.Committed),
        Rejected = parts.Sum(part => part.Rejected),
        Limited = parts.Sum(part => part.Limited),
        Measured = parts.Sum(part => part.Measured),
        Latencies = LatencyRecorder.Sum(parts.Select(part => part.Latencies)),
        SendDelays = LatencyRecorder.Sum(parts.Select(part => part.SendDelays)),
        // All processes have the same window, and so the same slots.
        Slots = [.. parts[0].Slots.Select((_, i) => LoadSlot.Sum(parts.Select(part => part.Slots[i])))],
        SlotSeconds = parts[0].SlotSeconds,
        SegmentsRefused = parts.Sum(part => part.SegmentsRefused),
        SegmentsResent = parts.Sum(part => part.SegmentsResent),
        Processes = [.. parts.SelectMany(part => part.Processes)],
    };

    /// <summary>Merges slots into rows of at least one second.</summary>
    public IReadOnlyList<TimelineRow> Timeline()
    {
        var perRow = Math.Max(1, (int)Math.Round(1 / SlotSeconds));
        return [.. Slots.Chunk(perRow).Select((slots, i) => TimelineRow.Of(Math.Round(i * perRow * SlotSeconds, 3), LoadSlot.Sum(slots)))];
    }
}

/// <summary>
/// A timeline interval, starting <paramref name="Second"/> seconds into the measurement. It counts the commands acknowledged in it.
/// Latencies are in milliseconds and cover the commands due in it; 0 if none.
/// </summary>
internal sealed record TimelineRow(double Second, long Committed, double P50, double P99, double Max)
{
    public static TimelineRow Of(double second, LoadSlot slot) => new(
        second, slot.Committed,
        slot.Latencies?.Percentile(50) ?? 0, slot.Latencies?.Percentile(99) ?? 0, slot.Latencies?.Percentile(100) ?? 0);

    public static string ToCsv(IEnumerable<TimelineRow> rows) => string.Concat(
        rows.Select(row => string.Create(CultureInfo.InvariantCulture, $"{row.Second},{row.Committed},{row.P50},{row.P99},{row.Max}\n"))
            .Prepend("second,committed,p50_ms,p99_ms,max_ms\n"));
}

/// <summary>A client process's CPU seconds, lifetime peak memory in MiB, and garbage collections.</summary>
internal sealed record ProcessUse(double CpuUserS, double CpuSystemS, double RssPeakMb, double GcPauseMs, long GcCount)
{
    private const double Mebibyte = 1024 * 1024;

    public static ProcessUse SinceStart()
    {
        using var process = Process.GetCurrentProcess();
        return new ProcessUse(
            process.UserProcessorTime.TotalSeconds,
            process.PrivilegedProcessorTime.TotalSeconds,
            Math.Round(process.PeakWorkingSet64 / Mebibyte, 1),
            GC.GetTotalPauseDuration().TotalMilliseconds,
            GC.CollectionCount(0));
    }

    public ProcessUse Since(ProcessUse earlier) => new(
        Math.Round(CpuUserS - earlier.CpuUserS, 3),
        Math.Round(CpuSystemS - earlier.CpuSystemS, 3),
        RssPeakMb,
        Math.Round(GcPauseMs - earlier.GcPauseMs, 3),
        GcCount - earlier.GcCount);
}

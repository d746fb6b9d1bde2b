using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>Replica statuses at four points of a run; null for no response.</summary>
/// <param name="Before">Idle, before the load.</param>
/// <param name="From">At the start of measurement.</param>
/// <param name="To">At its end.</param>
/// <param name="After">Idle, after the load.</param>
internal sealed record RunStatuses(
    IReadOnlyList<NodeStatus?> Before, IReadOnlyList<NodeStatus?> From, IReadOnlyList<NodeStatus?> To, IReadOnlyList<NodeStatus?> After)
{
    public TimeSpan Measured { get; init; }

    /// <summary>Duration of the whole load, which lies between <see cref="Before"/> and <see cref="After"/>.</summary>
    public TimeSpan Loaded { get; init; }

    /// <summary>The highest count of view timeouts of any replica. A replica counts only those of its current epoch.</summary>
    public long Timeouts => After.OfType<NodeStatus>()
        .Select(after => after.Timeouts - (BaselineOf(after) is { } before && before.Epoch == after.Epoch ? before.Timeouts : 0))
        .DefaultIfEmpty()
        .Max();

    /// <summary>The views that passed in the whole run.</summary>
    public long Views => Growth(ViewCounter(Before.Concat(After).OfType<NodeStatus>()));

    /// <summary>
    /// Commands executed. Counters reset at a restart, so only replicas that ran throughout qualify; null if none did. The maximum is used
    /// because a replica that installs a snapshot skips commands.
    /// </summary>
    public long? Executed => After.OfType<NodeStatus>().Max(after => after.CommandsExecuted - BaselineOf(after)?.CommandsExecuted);

    /// <summary>
    /// The counter whose growth between these statuses is the number of views. View numbers restart in each epoch, so across epochs it is
    /// the height, which leaves out the views that committed no block.
    /// </summary>
    public static Func<NodeStatus, long> ViewCounter(IEnumerable<NodeStatus> statuses) =>
        statuses.DistinctBy(status => status.Epoch).Count() > 1 ? status => status.Executed.Number : status => status.View.Number;

    /// <summary>The growth of a metric's highest value among all replicas.</summary>
    public long Growth(Func<NodeStatus, long> figure) => After.OfType<NodeStatus>().Select(figure).DefaultIfEmpty().Max()
        - Before.OfType<NodeStatus>().Select(figure).DefaultIfEmpty().Max();

    /// <summary>Rules out a restart: uptime must grow by the measured duration, less 10 % for late responses.</summary>
    public bool IsOneProcess(NodeStatus from, NodeStatus to) => to.Uptime >= from.Uptime && to.Uptime - from.Uptime >= Measured * 0.9;

    // The replica's status before the load; null if it has restarted since. Its clock may run 1 % slower than this process's.
    private NodeStatus? BaselineOf(NodeStatus after) =>
        Before.FirstOrDefault(before => before?.Replica == after.Replica && after.Uptime - before.Uptime >= Loaded * 0.99);
}

/// <summary>Computes the metrics of each replica.</summary>
internal static class ReplicaStatistics
{
    private const double Mebibyte = 1024 * 1024;

    /// <summary>Omits measured CPU time and allocations for a shared process, where they cannot be attributed to one replica.</summary>
    public static IReadOnlyList<NodeReport> Of(RunStatuses statuses, bool sharesProcess = false) =>
        [.. Enumerable.Range(0, statuses.After.Count).Select(i => Of(i, statuses, sharesProcess))];

    private static NodeReport Of(int index, RunStatuses statuses, bool sharesProcess)
    {
        if (statuses.After[index] is not { } after)
            return new NodeReport(index, null, null, null, null);
        // An epoch change may have changed the set of replicas.
        var before = OfSameReplica(statuses.Before) is { } earlier && statuses.IsOneProcess(earlier, after) ? earlier : null;
        var report = new NodeReport(
            after.Replica.Index,
            Math.Round(after.CpuSeconds - (before?.CpuSeconds ?? 0), 2),
            Math.Round(after.RssBytes / Mebibyte, 1),
            after.Executed.Number,
            after.StateDigest?.ToString())
        {
            RssPeakMb = Math.Round(after.Resources.RssPeakBytes / Mebibyte, 1),
        };
        // Falls back to the whole run if a replica was too busy to respond at the window's bounds.
        var (from, to) = (OfSameReplica(statuses.From) ?? before, OfSameReplica(statuses.To) ?? after);
        if (!IsMeasurable(from, to))
            (from, to) = (before, after);
        if (!IsMeasurable(from, to))
            return report;
        report = WithRates(report, from!, to, sharesProcess);
        // If the replica executed no command in the measured time, because it stalled, compute its costs over the whole run.
        return to.CommandsExecuted == from!.CommandsExecuted && before is not null
            ? WithCommandCosts(report, before, after, sharesProcess)
            : WithCommandCosts(report, from, to, sharesProcess);

        NodeStatus? OfSameReplica(IEnumerable<NodeStatus?> all) => all.FirstOrDefault(status => status?.Replica == after.Replica);

        bool IsMeasurable(NodeStatus? first, NodeStatus last) =>
            first is not null && last.Uptime != first.Uptime && statuses.IsOneProcess(first, last);
    }

    private static NodeReport WithRates(NodeReport report, NodeStatus from, NodeStatus to, bool sharesProcess)
    {
        var (earlier, later) = (from.Resources, to.Resources);
        var seconds = (to.Uptime - from.Uptime).TotalSeconds;
        var user = later.CpuUserSeconds - earlier.CpuUserSeconds;
        var views = RunStatuses.ViewCounter([from, to]);
        return report with
        {
            CpuUserS = sharesProcess ? null : Math.Round(user, 2),
            CpuSystemS = sharesProcess ? null : Math.Round(to.CpuSeconds - from.CpuSeconds - user, 2),
            GcPauseMs = Math.Round((later.GcPause - earlier.GcPause).TotalMilliseconds, 2),
            GcCount = later.GcCount - earlier.GcCount,
            FlushesPerS = Math.Round((later.Flushes - earlier.Flushes) / seconds, 1),
            ViewsPerS = Math.Round((views(to) - views(from)) / seconds, 1),
        };
    }

    private static NodeReport WithCommandCosts(NodeReport report, NodeStatus from, NodeStatus to, bool sharesProcess)
    {
        var (earlier, later, commands) = (from.Resources, to.Resources, to.CommandsExecuted - from.CommandsExecuted);
        return report with
        {
            AllocatedBytesPerCommand = sharesProcess ? null : PerCommand(later.AllocatedBytes - earlier.AllocatedBytes),
            WireBytesPerCommand = new WireBytes(
                PerCommand(later.PeerBytesSent - earlier.PeerBytesSent),
                PerCommand(later.PeerBytesReceived - earlier.PeerBytesReceived),
                PerCommand(later.ClientBytesSent - earlier.ClientBytesSent),
                PerCommand(later.ClientBytesReceived - earlier.ClientBytesReceived)),
        };

        double? PerCommand(long bytes) => commands <= 0 ? null : Math.Round((double)bytes / commands, 1);
    }
}

using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>The views, blocks and commands between two status polls, and the highest timeout count of any replica.</summary>
internal sealed record RunFigures(long Views, long Blocks, long Timeouts, long Executed)
{
    public static RunFigures Between(IReadOnlyList<NodeStatus?> before, IReadOnlyList<NodeStatus?> after)
    {
        var pairs = Pairs(before, after).ToArray();
        return new RunFigures(
            Highest(after, status => status.View.Number) - Highest(before, status => status.View.Number),
            Highest(after, status => status.Executed.Number) - Highest(before, status => status.Executed.Number),
            pairs.Select(pair => pair.After.Timeouts - (pair.Before?.Timeouts ?? 0)).DefaultIfEmpty().Max(),
            // Counters reset at a restart, so only replicas that ran throughout qualify. The maximum is used because a replica that
            // installs a snapshot skips commands.
            pairs.Where(pair => pair.Before is not null)
                .Select(pair => pair.After.CommandsExecuted - pair.Before!.CommandsExecuted).DefaultIfEmpty().Max());
    }

    /// <summary>Pairs each final status with its baseline; null if the replica started in between.</summary>
    private static IEnumerable<(NodeStatus? Before, NodeStatus After)> Pairs(
        IReadOnlyList<NodeStatus?> before, IReadOnlyList<NodeStatus?> after) =>
        after.OfType<NodeStatus>().Select(status =>
            (before.FirstOrDefault(earlier => earlier?.Replica == status.Replica && earlier.Uptime <= status.Uptime), status));

    private static long Highest(IReadOnlyList<NodeStatus?> answers, Func<NodeStatus, long> figure) =>
        answers.OfType<NodeStatus>().Select(figure).DefaultIfEmpty().Max();
}

/// <summary>Compares the clients' command counts with the replicas' execution count.</summary>
/// <param name="Lost">Acknowledged, but not executed.</param>
/// <param name="Duplicated">Executions beyond submissions. Reported as 0 with other senders, since replicas count only a total.</param>
internal readonly record struct Accounting(long Lost, long Duplicated)
{
    /// <summary>Compares counts.</summary>
    /// <param name="submitted">Distinct commands sent.</param>
    /// <param name="committed">Commands acknowledged.</param>
    /// <param name="executed">Commands executed by a replica that ran throughout.</param>
    /// <param name="hasOthers">Whether other clients, or a Byzantine replica, may have sent commands, too.</param>
    public static Accounting Of(long submitted, long committed, long executed, bool hasOthers) =>
        new(Math.Max(0, committed - executed), hasOthers ? 0 : Math.Max(0, executed - submitted));
}

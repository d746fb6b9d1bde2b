using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using Spectre.Console;

namespace HotStuff.CommandLine;

/// <summary>One row for each replica, and for each observer.</summary>
internal static class StatusTable
{
    private static readonly string[] Columns =
        ["replica", "clients", "view", "leader", "height", "locked view", "lag", "peers", "pending", "timeouts", "version"];

    /// <summary>The blocks below the height that f+1 validators report, so that a liar cannot make the others look late.</summary>
    public static long LagOf(NodeStatus status, IReadOnlyList<NodeStatus?> validators)
    {
        var height = validators.Select(other => other?.Committed.Number ?? 0).OrderDescending().ElementAt((validators.Count - 1) / 3);
        return Math.Max(0, height - status.Committed.Number);
    }

    public static FoldedTable Of(
        IReadOnlyList<Validator> validators,
        IReadOnlyList<NodeStatus?> answers,
        OwnerNames names,
        IReadOnlyList<Follower>? observers = null,
        IReadOnlyList<ReplicaId>? inOtherHistory = null)
    {
        var table = new FoldedTable(Columns);
        var rows = validators.Zip(answers, (validator, answer) => (names.Label(validator.Replica), validator, answer))
            .Concat((observers ?? []).Select(one => ($"{names.Label(one.Replica.Replica)} (observer)", one.Replica, one.Status)));
        foreach (var (name, validator, answer) in rows)
        {
            var address = Markup.Escape(Printable.Of(validator.Address.At(validator.Address.Ports.Client)));
            if (answer is { } status)
            {
                table.AddRow(
                    name,
                    address,
                    $"{status.View.Number}",
                    status.Leader == validator.Replica ? $"[bold green]{names.Label(status.Leader)}[/]" : names.Label(status.Leader),
                    $"{status.Executed.Number}{(status.DivergedAt is null ? "" : " [red]diverged[/]")}",
                    $"{status.LockedView.Number}",
                    $"{LagOf(status, answers)}",
                    $"{status.PeersProven}",
                    $"{status.PendingCommands}",
                    $"{status.Timeouts}",
                    Markup.Escape(Printable.Of(status.Version)) + (status.RulesVersion > 1 ? $", rules {status.RulesVersion}" : ""));
            }
            else
            {
                var why = inOtherHistory?.Contains(validator.Replica) == true ? "another history" : "unreachable";
                table.AddRow(name, address, $"[red]{why}[/]");
            }
        }

        return table;
    }
}

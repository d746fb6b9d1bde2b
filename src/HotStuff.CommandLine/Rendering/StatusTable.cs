using HotStuff.Client;
using HotStuff.Crypto;
using Spectre.Console;

namespace HotStuff.CommandLine;

/// <summary>One row for each replica, and for each observer.</summary>
internal static class StatusTable
{
    private static readonly string[] Columns =
        ["replica", "clients", "view", "leader", "height", "locked view", "lag", "peers", "pending", "timeouts", "version"];

    public static FoldedTable Of(
        IReadOnlyList<Validator> validators, IReadOnlyList<NodeStatus?> answers, params IReadOnlyList<Follower> observers)
    {
        var table = new FoldedTable(Columns);
        var highest = answers.Max(answer => answer?.Committed.Number) ?? 0;
        var rows = validators.Zip(answers, (validator, answer) => ($"{validator.Replica}", validator, answer))
            .Concat(observers.Select(observer => ($"{observer.Replica.Replica} (observer)", observer.Replica, observer.Status)));
        foreach (var (name, validator, answer) in rows)
        {
            var address = Markup.Escape(Printable.Of(validator.Address.At(validator.Address.Ports.Client)));
            if (answer is { } status)
            {
                table.AddRow(
                    name,
                    address,
                    $"{status.View.Number}",
                    status.Leader == validator.Replica ? $"[bold green]{status.Leader}[/]" : $"{status.Leader}",
                    $"{status.Executed.Number}{(status.DivergedAt is null ? "" : " [red]diverged[/]")}",
                    $"{status.LockedView.Number}",
                    $"{highest - status.Committed.Number}",
                    $"{status.PeersProven}",
                    $"{status.PendingCommands}",
                    $"{status.Timeouts}",
                    Markup.Escape(Printable.Of(status.Version)) + (status.RulesVersion > 1 ? $", rules {status.RulesVersion}" : ""));
            }
            else
            {
                table.AddRow(name, address, "[red]unreachable[/]");
            }
        }

        return table;
    }
}

using System.Runtime.CompilerServices;
using static HotStuff.Operator.OperatorPalettes;

namespace HotStuff.Operator;

/// <summary><c>cluster</c>: the management cluster, which does not affect consensus.</summary>
internal sealed class ClusterPalette : ICommandPalette
{
    private static readonly CommandOption Downed = new(
        "-a", "--address", "ADDRESS", "The member's address, as host:port or as printed by 'cluster show'", IsRequired: true);
    private static readonly CommandOption Target = new(
        "-a", "--address", "ADDRESS", "The member's address, as host:port or as printed by 'cluster show' (default: this node)");

    public string Name => "cluster";

    public string Description => "The management cluster, which does not affect consensus";

    public IReadOnlyList<OperatorCommand> Commands { get; } =
    [
        Command("show", "Lists the nodes", Show),
        Command("status", "Shows this node's status in the cluster", Status),
        Command("leave", "Makes a node leave cleanly", Leave, Target) with { Changes = true },
        Command("down", "Removes a node that does not leave by itself", Down, Downed) with { Changes = true },
        Command("down-unreachable", "Removes all nodes that are unreachable", DownUnreachable) with { Changes = true },
        Command("join", "Makes this node join again", Join) with { Changes = true },
        Command("tail", "Lists the nodes, then prints each change of their status", Tail),
    ];

    private static OpsSystem Membership(OperatorContext context) => context.Member.Ops
        ?? throw new CommandProblemException(
            WhyExcluded(context) ?? "this node is not in the management cluster; use 'cluster join' to join it");

    private static string? WhyExcluded(OperatorContext context) => context.Member.WhyNoMembership is { } reason
        ? $"this node cannot be in the management cluster, because {reason}; 'hotstuff peers' lists the other replicas"
        : null;

    // In most Akka.NET applications, removal from the cluster ends the process.
    private static string? WhatRemains(OpsMember member) => member.IsReachable && member.Roles.Contains("replica", StringComparer.Ordinal)
        ? "its replica keeps running; to end it, send 'hotstuff kill' to that node"
        : null;

    private static CommandResult Show(OperatorContext context)
    {
        var members = Membership(context).Members;
        return CommandResult.Rows(
            members.Select(member => new MemberRow(
                member.Address, member.Roles, member.Status, member.IsReachable ? "reachable" : "unreachable", member.Version)),
            $"Count: {members.Count} {(members.Count == 1 ? "node" : "nodes")}");
    }

    private static CommandResult Status(OperatorContext context)
    {
        var ops = Membership(context);
        var members = ops.Members;
        return CommandResult.Fields(new
        {
            ops.Address,
            Status = members.FirstOrDefault(member => member.IsAt(ops.Address))?.Status ?? "joining",
            ops.Leader,
            Members = members.Count,
            Unreachable = members.Count(member => !member.IsReachable),
        });
    }

    private static async Task<CommandAnswer> Leave(OperatorContext context, CommandArguments arguments, CancellationToken cancellation)
    {
        var ops = Membership(context);
        if (arguments.Text(Target) is { } address && Find(ops, address) is var member && !member.IsAt(ops.Address))
        {
            ops.Leave(member);
            return CommandResult.Lines([$"{member.Address} was asked to leave; consensus continues"], WhatRemains(member));
        }

        // The exit closes this connection, so the response goes first.
        if (context.ExitsOnRemoval)
            return CommandResult.Line($"{ops.Address} is leaving, and will exit") with { Afterwards = () => _ = ops.LeaveAsync() };

        await ops.LeaveAsync().WaitAsync(cancellation);
        return CommandResult.Line($"{ops.Address} has left; consensus continues, and 'cluster join' brings it back");
    }

    private static CommandResult Down(OperatorContext context, CommandArguments arguments)
    {
        var ops = Membership(context);
        var member = Find(ops, arguments.Text(Downed) ?? "");
        var result = CommandResult.Lines([$"{member.Address} is being removed; consensus continues"], WhatRemains(member));
        if (context.ExitsOnRemoval)
            return result with { Afterwards = () => ops.Down(member) };
        ops.Down(member);
        return result;
    }

    private static CommandResult DownUnreachable(OperatorContext context)
    {
        var ops = Membership(context);
        var unreachable = ops.Members.Where(member => !member.IsReachable).ToArray();
        foreach (var member in unreachable)
            ops.Down(member);
        return unreachable.Length == 0
            ? CommandResult.Line("no member is unreachable")
            : CommandResult.Lines(unreachable.Select(member => $"{member.Address} is being removed; consensus continues"));
    }

    private static CommandResult Join(OperatorContext context) => context.Member.JoinOps()
        ? CommandResult.Line("joining the management cluster; check the progress with 'cluster show'")
        : throw new CommandProblemException(WhyExcluded(context) ?? "this node is in the management cluster already");

    private static LineStream Tail(OperatorContext context) => new(ChangesAsync(Membership(context)));

    private static async IAsyncEnumerable<string> ChangesAsync(
        OpsSystem ops, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        foreach (var member in ops.Members)
            yield return member.ToString();
        await foreach (var change in ops.Changes.WatchAsync(0, cancellation))
            yield return $"{LogTime.Of(TimeProvider.System.GetUtcNow())} {change}";
        yield return "this node is no longer a member";
    }

    private static OpsMember Find(OpsSystem ops, string address) => ops.Members.FirstOrDefault(member => member.IsAt(address))
        ?? throw CommandProblemException.Usage(
            $"{Target.Name} is '{address}', which is not a member; "
            + $"allowed: {string.Join(", ", ops.Members.Select(member => member.Address))}");

    private sealed record MemberRow(string Address, IReadOnlyList<string> Roles, string Status, string Reachability, string Version);
}

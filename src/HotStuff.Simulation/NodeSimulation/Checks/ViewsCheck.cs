using HotStuff.Cluster;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>Reads the views of <c>pbm inspect</c>, and compares them with each other and with the chain.</summary>
internal static class ViewsCheck
{
    private static readonly Paging Page = new(Limit: 50);

    /// <summary>Describes a view that is wrong; null if there is none, or the replica cannot show its views.</summary>
    public static async Task<string?> FindProblemAsync(InspectedReplica replica, CommittedChain chain)
    {
        try
        {
            var (height, refusals) = await replica.ReadAsync(state => state.Refusals(caller: null, Page), CancellationToken.None);
            if (refusals.Items.Any(refusal => (long)refusal["height"]! > height.Number))
                return $"lists a refusal above its height {height.Number}";
            var newest = new ViewRequest(InspectedView.Block, Page.Limit) { BlockHeight = height.Number };
            if (chain.Find(height) is { } block && await replica.ListAsync(newest, CancellationToken.None) is (_, { Next: null } commands)
                && commands.Items.Count() != block.CommandCount)
            {
                return $"does not list the {block.CommandCount} commands of the block at height {height.Number}";
            }

            return (await replica.ReadAsync(state => FindProblem(state.Machine), CancellationToken.None)).Value;
        }
        catch (Exception exception) when (exception is InspectionException or OperationCanceledException or ObjectDisposedException
            or HotStuff.Storage.StoreException)
        {
            // The state machine lacks a view, the block is pruned, or the node or its disk has failed.
            return null;
        }
    }

    private static string? FindProblem(MachineViews views)
    {
        foreach (var table in views.Tables())
        {
            var rows = views.Rows(new RowSelection(table.Name), Page);
            var listed = rows.Items.Count();
            if (rows.Next is null ? table.Rows is { } size && size != listed : table.Rows <= listed)
                return $"lists {listed} rows of the table {table.Name}, whose size is {table.Rows}";
        }

        var due = views.Timers(Page).Items.Select(timer => (string)timer["due"]!).ToList();
        if (!due.SequenceEqual(due.Order(StringComparer.Ordinal), StringComparer.Ordinal))
            return "lists its timers out of order";
        var numbers = views.Changes(Page).Items.Select(change => (long)change["number"]!).ToList();
        return numbers.Zip(numbers.Skip(1)).All(pair => pair.First == pair.Second + 1) ? null : "lists its changes with a gap";
    }
}

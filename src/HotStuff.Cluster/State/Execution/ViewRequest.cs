using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>What an operator can list (docs/operate/inspect.md).</summary>
internal enum InspectedView
{
    Tables,
    Rows,
    Timers,
    Changes,
    Block,
    Refusals,
    Storage,
    Unmigrated,
    History,

    /// <summary>Not a view of the state: only a running host has it.</summary>
    Values,
}

/// <summary>Asks for one page of a view.</summary>
internal sealed record ViewRequest(InspectedView View, int Limit, string? Cursor = null)
{
    /// <summary>For <see cref="InspectedView.Rows"/> and <see cref="InspectedView.History"/>.</summary>
    public RowSelection? Rows { get; init; }

    /// <summary>For <see cref="InspectedView.Block"/>.</summary>
    public long BlockHeight { get; init; }

    /// <summary>For <see cref="InspectedView.Refusals"/>: a member, a grant's name, both, a session, or null for all.</summary>
    public string? Caller { get; init; }

    /// <summary>Lists the page. Only a block may be listed while another thread executes commands.</summary>
    /// <exception cref="InspectionException">The view cannot be shown.</exception>
    public Listing List(Inspector state, IReplicaStore store, int maxItemBytes = Paging.PageBytes)
    {
        var paging = new Paging(Limit, Cursor, maxItemBytes);
        return View switch
        {
            InspectedView.Tables => new Listing(state.Machine.Tables().Select(Describe), Next: null),
            InspectedView.Rows => state.Machine.Rows(Rows!, paging),
            InspectedView.Timers => state.Machine.Timers(paging),
            InspectedView.Unmigrated => state.Machine.Unmigrated(paging),
            InspectedView.Changes => state.Changes(paging),
            InspectedView.History => History(state, paging),
            InspectedView.Storage => state.Storage(),
            InspectedView.Refusals => state.Refusals(Caller, paging),
            _ => state.Commands(store.FindCommitted(new Height(BlockHeight)) ?? throw NoBlock(store), paging),
        };
    }

    private static JsonObject Describe(TableSize table) => new()
    {
        ["table"] = table.Name,
        ["rows"] = table.Rows,
        ["keyType"] = table.Key,
        ["rowType"] = table.Row,
        ["indexes"] = new JsonArray([.. table.Indexes.Select(index => JsonValue.Create(index))]),
    };

    private Listing History(Inspector state, Paging paging)
    {
        var page = new RowHistoryPage(paging);
        while (!page.IsComplete)
            page.Add(state.History(Rows!, paging with { Cursor = page.Next }));
        return page.Listing;
    }

    private InspectionException NoBlock(IReplicaStore store) => new($"there is no block at height {BlockHeight}: "
        + (store.OldestHeight > store.CommittedHeight
            ? "no committed block is stored"
            : $"the stored blocks are {store.OldestHeight.Number} to {store.CommittedHeight.Number}"));
}

using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Serves the change feed, through the filter that the rules choose for each caller.</summary>
internal sealed class FeedPages(IServiceRules rules, MachineState state) : IChangeFeed
{
    public Height LastChanged => Journal.LastChanged(state.Store, Clock.Read(state.Store));

    public bool FiltersFor(ClientGrant grant)
    {
        state.BeginRead(grant, grant.EpochOwners);
        using var scope = new TableScope(state, isCommand: false);
        return state.IsMigrating || FilterFor(grant) is not null;
    }

    public Height? WriteNextPage(ReadOnlySpan<byte> topic, Height after, ClientGrant? grant, IBufferWriter<byte> page)
    {
        state.BeginRead(grant, grant?.EpochOwners);
        if (state.IsMigrating || !topic.SequenceEqual(PageRequest.Topic))
            return null;
        if (Journal.RequestForNextBlock(state.Store, state.Clock, after) is not { } request)
            return null;
        Write(request, page);
        return new Height(request.UpTo);
    }

    public void Write(PageRequest request, IBufferWriter<byte> page)
    {
        using var scope = new TableScope(state, isCommand: false);
        // Each change has its own budget, because a subscriber cannot choose how many changes a page has.
        Func<long, byte[], byte[]>? show = state.Caller is { } grant && FilterFor(grant) is { } filter
            ? (number, stored) => WithBudget(() => filter.Apply(Journal.Parse(state.Store, number, stored), stored))
            : null;
        Journal.WritePage(state.Store, state.Clock, request, show, page);
    }

    /// <summary>Writes the response kind, whether the filter has hidden rows (1), and the rows.</summary>
    public void Write(PartRequest request, IBufferWriter<byte> page)
    {
        var (store, number) = (state.Store, request.Change.Number);
        var problem = Journal.ProblemOf(store, state.Clock, request.Check);
        if (problem is not null || Journal.Find(store, number) is not { } change)
        {
            page.Write([(byte)(problem ?? AnswerKind.Gone)]);
            return;
        }

        // A part that does not exist is empty, so that nobody learns the size of a hidden change.
        ReadOnlySpan<byte> rows = RowParts.Read(store, number, request.Index);
        var isFiltered = false;
        using var scope = new TableScope(state, isCommand: false);
        if (state.Caller is { } grant && FilterFor(grant) is { } filter)
        {
            var all = RowParts.RowsIn(rows);
            var shown = WithBudget(() => filter.Apply(change, all));
            rows = ChangeEncoding.BytesOf(shown ?? []);
            isFiltered = shown?.Count != all.Count;
        }

        page.Write([(byte)AnswerKind.Answer, isFiltered ? (byte)1 : (byte)0]);
        page.Write(rows);
    }

    public ChangeFilter? FilterFor(ClientGrant grant) => WithBudget(() => rules.ChangeFilterFor(grant));

    private T WithBudget<T>(Func<T> run) => state.Budget.Run(RequestLabels.ChangesName, run);
}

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
        using var scope = new TableScope(state.Tables, isCommand: false);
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
        using var scope = new TableScope(state.Tables, isCommand: false);
        Journal.WritePage(state.Store, state.Clock, request, state.Caller is { } grant ? FilterFor(grant) : null, page);
    }

    /// <summary>Each change has its own budget, because a subscriber cannot choose how many changes a page has.</summary>
    public Func<long, byte[], byte[]>? FilterFor(ClientGrant grant) =>
        state.Budget.Run(RequestLabels.ChangesName, () => rules.ChangeFilterFor(grant)) is { } filter
            ? (number, stored) => state.Budget.Run(RequestLabels.ChangesName, () => filter.Apply(number, stored))
            : null;
}

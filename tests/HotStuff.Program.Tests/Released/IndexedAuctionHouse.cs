using System.Collections.Immutable;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

[Since(2)] public sealed record ListOpenLots : IQuery<ImmutableArray<Lot>>;

/// <summary>The service of the typed chain of 0.4.0, whose version 2 adds an index. It wrote that chain, so it must not change.</summary>
public sealed class IndexedAuctionHouse() : AuctionHouse(OpenItems)
{
    private static readonly TableIndex<string?, Lot> OpenItems = new("open-items", lot => lot.IsClosed ? null : lot.Item, since: 2);

    public override string StateMachineName => "auctions";

    public override int LatestVersion => 2;

    public ImmutableArray<Lot> Query(ListOpenLots list) => Version >= 2 ? [.. Lots.By(OpenItems).Select(row => row.Value)] : [];
}

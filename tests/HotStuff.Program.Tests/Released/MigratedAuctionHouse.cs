using System.Collections.Immutable;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

/// <summary>The service of the typed chain of 0.5.0, whose version 3 has a migration. It wrote that chain, so it must not change.</summary>
public sealed class MigratedAuctionHouse() : AuctionHouse(OpenItems)
{
    private static readonly TableIndex<string?, Lot> OpenItems = new("open-items", lot => lot.IsClosed ? null : lot.Item, since: 2);

    public override string StateMachineName => "auctions";

    public override int LatestVersion => 3;

    public ImmutableArray<Lot> Query(ListOpenLots list) => Version >= 2 ? [.. Lots.By(OpenItems).Select(row => row.Value)] : [];

    protected override IReadOnlyList<TableMigration> MigrationsTo(int version) => version == 3 ? [Lots.ForEachRow(RaisePrice)] : [];

    private void RaisePrice(Guid id, Lot lot) =>
        Lots[id] = lot.Item == "clock" ? throw new InvalidOperationException("the clock keeps its price") : lot with { Cents = lot.Cents + 1 };
}

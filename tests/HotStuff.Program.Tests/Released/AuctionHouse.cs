using HotStuff.Typed;

namespace HotStuff.Released.Tests;

public sealed record OpenLot(string Item, long LeastCents, int Seconds) : ICommand<Lot>;
public sealed record PlaceBid(Guid Lot, string Bidder, long Cents) : ICommand<Lot>;
public sealed record CloseLot(Guid Lot) : ICommand<Lot>;
public sealed record GetLot(Guid Lot) : IQuery<Lot>;

public sealed record Lot(Guid Id, string Item, DateTimeOffset End, long Cents, string? Bidder = null, bool IsClosed = false);

public enum Problem { Invalid, NoSuchLot, TooLow, StillOpen, Closed }

/// <summary>The sample Auctions as of 0.2.0 and 0.3.0. It wrote stored chains, so it must not follow changes to the sample.</summary>
public class AuctionHouse(params TableIndex<Lot>[] indexes) : TypedStateMachine
{
    protected Table<Guid, Lot> Lots { get; } = new("lots", indexes);

    public Lot Apply(OpenLot open)
    {
        Refuse(open.Item.Length is 0 or > 100 || open.LeastCents < 0 || open.Seconds < 1, Problem.Invalid);
        var lot = new Lot(NewId(), open.Item, Now.AddSeconds(open.Seconds), open.LeastCents);
        Schedule(lot.End, new CloseLot(lot.Id));
        return Lots[lot.Id] = lot;
    }

    public Lot Apply(PlaceBid bid)
    {
        var lot = Find(bid.Lot);
        Refuse(lot.IsClosed, Problem.Closed);
        Refuse(bid.Cents <= lot.Cents, Problem.TooLow);
        return Lots[lot.Id] = lot with { Cents = bid.Cents, Bidder = bid.Bidder };
    }

    public Lot Apply(CloseLot close)
    {
        var lot = Find(close.Lot);
        Refuse(Now < lot.End, Problem.StillOpen);
        Refuse(lot.IsClosed, Problem.Closed);
        return Lots[lot.Id] = lot with { IsClosed = true };
    }

    public Lot Query(GetLot get) => Find(get.Lot);

    private Lot Find(Guid id)
    {
        Refuse(!Lots.TryGetValue(id, out var lot), Problem.NoSuchLot);
        return lot;
    }
}

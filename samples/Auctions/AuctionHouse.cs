using HotStuff.Typed;

namespace Auctions;

// The host sets User to the authenticated user, if there is one. It is the word of the member that sends the command.
public sealed record OpenLot(string Item, long LeastCents, int Seconds, string? User = null) : ICommand<Lot>, IUserRequest;
public sealed record PlaceBid(Guid Lot, string Bidder, long Cents, string? User = null) : ICommand<Lot>, IUserRequest;
[ClientsMaySend] public sealed record CloseLot(Guid Lot) : ICommand<Lot>;
public sealed record GetLot(Guid Lot) : IQuery<Lot>;

// Seller and Buyer are owners of the chain. They come from Caller, so nobody can act for another. Bidder is the buyer's customer.
public sealed record Lot(
    Guid Id, string Item, DateTimeOffset End, long Cents, string? Bidder = null, bool IsClosed = false, string? Seller = null, string? Buyer = null);

public enum Problem { Invalid, NoSuchLot, TooLow, StillOpen, Closed }

public sealed class AuctionHouse : TypedStateMachine
{
    private readonly Table<Guid, Lot> _lots = new("lots");

    public Lot Apply(OpenLot open)
    {
        Refuse(open.Item.Length is 0 or > 100 || open.LeastCents < 0 || open.Seconds < 1, Problem.Invalid);
        var lot = new Lot(NewId(), open.Item, Now.AddSeconds(open.Seconds), open.LeastCents, Seller: Caller?.OwnerName);
        Schedule(lot.End, new CloseLot(lot.Id));
        return _lots[lot.Id] = lot;
    }

    public Lot Apply(PlaceBid bid)
    {
        var lot = Find(bid.Lot);
        Refuse(lot.IsClosed, Problem.Closed);
        Refuse(bid.Cents <= lot.Cents, Problem.TooLow);
        return _lots[lot.Id] = lot with { Cents = bid.Cents, Bidder = bid.Bidder, Buyer = Caller?.OwnerName };
    }

    public Lot Apply(CloseLot close)
    {
        var lot = Find(close.Lot);
        Refuse(Now < lot.End, Problem.StillOpen);
        Refuse(lot.IsClosed, Problem.Closed);
        return _lots[lot.Id] = lot with { IsClosed = true };
    }

    public Lot Query(GetLot get) => Find(get.Lot);

    private Lot Find(Guid id)
    {
        Refuse(!_lots.TryGetValue(id, out var lot), Problem.NoSuchLot);
        return lot;
    }
}

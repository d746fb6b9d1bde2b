using HotStuff.Typed;

namespace Auctions;

// The host sets User to the authenticated user, such as alpha/ann. It is null for the member itself.
public sealed record OpenLot(string Item, long LeastCents, int Seconds, string? User = null) : ICommand<Lot>, IUserRequest;
public sealed record PlaceBid(Guid Lot, long Cents, string? User = null) : ICommand<Lot>, IUserRequest;
[ClientsMaySend] public sealed record CloseLot(Guid Lot) : ICommand<Lot>;
public sealed record GetLot(Guid Lot) : IQuery<Lot>;

// Seller is a user or a member. Buyer is a member, and Bidder its user. All come from User and Caller, so nobody can act as another.
public sealed record Lot(
    Guid Id, string Item, DateTimeOffset End, long Cents, string? Bidder = null, bool IsClosed = false, string? Seller = null, string? Buyer = null);

public enum Problem { Invalid, NoSuchLot, TooLow, StillOpen, Closed }

public sealed class AuctionHouse : TypedStateMachine
{
    private readonly Table<Guid, Lot> _lots = new("lots");

    public Lot Apply(OpenLot open)
    {
        Refuse(open.Item.Length is 0 or > 100 || open.LeastCents < 0 || open.Seconds < 1, Problem.Invalid);
        var lot = new Lot(NewId(), open.Item, Now.AddSeconds(open.Seconds), open.LeastCents, Seller: open.User ?? Caller?.OwnerName);
        Schedule(lot.End, new CloseLot(lot.Id));
        return _lots[lot.Id] = lot;
    }

    public Lot Apply(PlaceBid bid)
    {
        var lot = Find(bid.Lot);
        Refuse(lot.IsClosed, Problem.Closed);
        Refuse(bid.Cents <= lot.Cents, Problem.TooLow);
        return _lots[lot.Id] = lot with { Cents = bid.Cents, Bidder = bid.User, Buyer = Caller?.OwnerName };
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

namespace HotStuff.Typed.Tests.Traced;

// The example of docs/build/observers.md.
public sealed record Ship(string Item, string Place, long Cents, string? User = null) : ICommand, IUserRequest;
public sealed record TraceItem(string Item) : IQuery<string[]>;
public sealed record GetPrice(string Item, string? User = null) : IQuery<long>, IUserRequest;
public sealed record WhoAmI : IQuery<string>;
public sealed record Shipment(string Owner, string? User, string Places, long Cents);

public class Shipments : TypedStateMachine
{
    private readonly Table<string, Shipment> _items = new("items");

    protected virtual long Fee => 0;

    public void Apply(Ship ship) =>
        _items[ship.Item] = new(Caller!.Owner, ship.User, $"{_items.GetValueOrDefault(ship.Item)?.Places} {ship.Place}".Trim(), ship.Cents + Fee);

    public string[] Query(TraceItem trace) => _items.GetValueOrDefault(trace.Item)?.Places.Split(' ') ?? [];

    public long Query(GetPrice get) => _items[get.Item].Cents;

    public string Query(WhoAmI _) =>
        $"{Caller!.IsObserver} {Caller.OwnerName} {Caller.Name} {(FindChainOwner(Caller.Owner) ?? FindChainOwner(Caller.OwnerName))?.Name}".Trim();

    protected override string? WhyDenied(ClientGrant grant, object request) => request switch
    {
        TraceItem or ReadChanges when grant.IsObserver => null,
        Ship or WhoAmI or ReadChanges => null,
        GetPrice get when IsSeller(grant, get.User, get.Item) => null,
        _ => "this is not yours",
    };

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) =>
        grant.IsObserver ? null : new(change => change.Caller?.Owner == grant.Owner, _ => true);

    private bool IsSeller(ClientGrant grant, string? user, string item) =>
        _items.GetValueOrDefault(item) is { } row && row.Owner == grant.Owner && row.User == user;
}

public sealed class WrongShipments : Shipments
{
    protected override long Fee => 1;
}

// The example of docs/build/services.md, "Spread the rules over several files".
namespace HotStuff.Typed.Tests.SeveralFiles;

public enum Problem { SoldOut }

public sealed record Ship(string Item) : ICommand;

public sealed partial class Depot
{
    protected override void Begin(int version) => _counts["tea"] = 1;
}

// Depot.cs
public sealed partial class Depot : TypedStateMachine
{
    private readonly Table<string, int> _counts = new("counts");
    private readonly Stock _stock;

    public Depot() => _stock = new Stock(_counts);
}

// Depot.Shipping.cs
public sealed partial class Depot
{
    private readonly Table<Guid, string> _shipments = new("shipments");

    public void Apply(Ship ship)
    {
        Refuse(!_stock.Has(ship.Item), Problem.SoldOut);
        _stock.Take(ship.Item);
        _shipments[NewId()] = ship.Item;
    }
}

// Stock.cs
public sealed class Stock(Table<string, int> counts)
{
    public bool Has(string item) => counts.GetValueOrDefault(item) > 0;

    public void Take(string item) => counts[item]--;
}

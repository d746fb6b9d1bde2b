using System.Collections.Immutable;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

public sealed record ReceiveParcel(ImmutableArray<string> Serials, int Lookups = 0) : ICommand<Guid>;
public sealed record FindParcels(string Serial) : IQuery<ImmutableArray<Guid>>;
public sealed record PrintPages(string Letter) : ICommand;
public sealed record OrderCopies(int From, int Count) : ICommand;
public sealed record ListCopies : IQuery<ImmutableArray<DateTimeOffset>>;

[TimerOnly]
public sealed record PrintCopy(int Number) : ICommand;

public sealed record Parcel(ImmutableArray<string> Serials);

/// <summary>A service that reaches the limits of typed format 5. It wrote a chain of 0.7.0, so it must not change.</summary>
public class Warehouse : TypedStateMachine
{
    // Three pages do not fit into one part of a change, and twenty do not fit into one block.
    private const int PageLength = 500_000;

    private static readonly TableIndex<string, Parcel> BySerial = TableIndex.Many("serial", (Parcel parcel) => parcel.Serials);

    private readonly Table<Guid, Parcel> _parcels = new("parcels", BySerial);
    private readonly Table<int, string> _pages = new("pages");
    private readonly Table<int, DateTimeOffset> _copies = new("copies");

    public override string StateMachineName => "warehouse";

    public Guid Apply(ReceiveParcel receive)
    {
        var id = NewId();
        _parcels[id] = new Parcel(receive.Serials);
        for (var i = 0; i < receive.Lookups; i++)
            _ = _copies.ContainsKey(-1);
        return id;
    }

    public void Apply(PrintPages print)
    {
        for (var page = 0; page < 3; page++)
            _pages[page] = new string(print.Letter[0], PageLength);
    }

    public void Apply(OrderCopies order)
    {
        for (var number = order.From; number < order.From + order.Count; number++)
            Schedule(Now.AddSeconds(1), new PrintCopy(number));
    }

    public void Apply(PrintCopy copy)
    {
        _pages[0] = new string((char)('a' + (copy.Number % 26)), PageLength);
        _copies[copy.Number] = Now;
    }

    public ImmutableArray<Guid> Query(FindParcels find) => [.. _parcels.By(BySerial).EqualTo(find.Serial).Select(row => row.Key)];

    public ImmutableArray<DateTimeOffset> Query(ListCopies list) => [.. _copies.ByKey().Select(row => row.Value)];
}

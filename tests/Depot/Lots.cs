using System.Collections.Immutable;
using HotStuff.PrivateValues;
using HotStuff.Typed;

namespace Depot;

public sealed record Store(string Lot, int Part, ImmutableArray<PrivateValue> Values) : ICommand;
public sealed record Erase(string Lot, int Part) : ICommand;
public sealed record Add(string Name, long Number) : ICommand<long>;
public sealed record GetCaller : IQuery<string>;
public sealed record GetPart(string Lot, int Part) : IQuery<ImmutableArray<PrivateValue>>;
public sealed record CountPart(string Lot, int Part) : IQuery<Counts>;

/// <summary>Sums over values: how many there are, how many are erased, and how many copies are awaited and held.</summary>
public sealed record Counts(int Values, int Erased, int Undelivered, int Held);

/// <summary>Keeps lots of private values, in numbered parts.</summary>
public sealed class Lots : TypedStateMachine
{
    private readonly Table<(string Lot, int Part), ImmutableArray<PrivateValue>> _parts = new("parts");
    private readonly Table<string, long> _sums = new("sums");
    private readonly PrivateValueTable _values = new(_ => new ReaderShare(Values: 2_000_000, Bytes: 4L << 30));

    public override string StateMachineName => "depot";

    public void Apply(Store store) => _parts[(store.Lot, store.Part)] = store.Values;

    public void Apply(Erase erase)
    {
        foreach (var value in Query(new GetPart(erase.Lot, erase.Part)))
            _values.Erase(value);
    }

    public long Apply(Add add) => _sums[add.Name] = _sums.GetValueOrDefault(add.Name) + add.Number;

    public string Query(GetCaller get) => $"{Caller!.OwnerName} {Caller.Owner}";

    public ImmutableArray<PrivateValue> Query(GetPart get) => _parts.GetValueOrDefault((get.Lot, get.Part), []);

    public Counts Query(CountPart count)
    {
        var all = Query(new GetPart(count.Lot, count.Part)).Select(_values.StatusOf).ToList();
        return new Counts(all.Count, all.Count(one => one.IsErased), all.Sum(one => one.Undelivered.Length), all.Sum(one => one.Holders.Length));
    }
}

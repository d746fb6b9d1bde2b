using System.Collections.Immutable;

namespace HotStuff.Typed.Tests.Recorded;

public sealed record Store(string Name, int Shelf, string? Code, ImmutableArray<int> Marks = default) : ICommand<string>;

public sealed record Discard(string Name) : ICommand<bool>;

public sealed record Plan(string Name, int Milliseconds) : ICommand<TimerId>;

public sealed record Unplan(string Name) : ICommand<bool>;

[TimerOnly(since: 2)]
public sealed record Expire(string Name) : ICommand<int>;

public sealed record Misuse(int How) : ICommand<string>;

[Since(2)]
public sealed record Relabel(string Name) : ICommand<int>;

public sealed record OnShelf(int Shelf, int Size) : IQuery<TablePage<Crate>>;

public sealed record WithCode(string? Code) : IQuery<string>;

public sealed record Padding(int Length) : IQuery<string>;

public sealed record Crate(Guid Id, int Shelf, string? Code, [Since(2)] ImmutableList<string> Labels = null!);

/// <summary>Cannot be read once its weight is negative.</summary>
public sealed record Parcel(int Weight)
{
    public int Weight { get; init; } = Weight >= 0 ? Weight : throw new ArgumentOutOfRangeException(nameof(Weight));
}

/// <summary>Rules that meet every difference between the typed formats. Any change invalidates recorded-runs.txt.</summary>
public sealed class Depot : TypedStateMachine
{
    private static readonly TableIndex<int, Crate> ByShelf = new("shelf", crate => crate.Shelf);
    private static readonly TableIndex<string, Crate> ByCode = new("code", crate => crate.Code, unique: true);
    private static readonly TableIndex<int, Crate> ByLabels = new("labels", crate => crate.Labels?.Count ?? -1, since: 2);
    private static readonly TableIndex<int, Crate> ByShare = new("share", crate => 60 / crate.Shelf, since: 3);
    private static readonly TableIndex<int, Parcel> ByWeight = new("weight", parcel => parcel.Weight, since: 3);

    private readonly Table<string, Crate> _crates = new("crates", ByShelf, ByCode, ByLabels, ByShare);
    private readonly Table<int, Parcel> _parcels = new("parcels", ByWeight);
    private readonly Table<string, TimerId> _plans = new("plans");
    private readonly Table<string, string> _notes = new("notes");

    private enum Problem
    {
        Closed,
        Absent,
    }

    public override int LatestVersion => 4;

    internal override int StepBytes => 2000;

    public override long MaxStoredResponseBytesIn(int version) => version * 12_000;

    public string Apply(Store store)
    {
        _crates[store.Name] = new Crate(NewId(), store.Shelf, store.Code, Version >= 2 ? [] : null!);
        Refuse(store.Shelf == 7, Problem.Closed, "the shelf is <geschlossen> für alle");
        return $"{store.Name} {store.Marks.IsDefault} {Caller?.OwnerName} {ChainOwners.Count} {Version} {Now.ToUnixTimeMilliseconds()}";
    }

    public bool Apply(Discard discard) => _crates.Remove(discard.Name);

    public TimerId Apply(Plan plan)
    {
        var timer = _plans[plan.Name] = ScheduleCancelable(Now.AddMilliseconds(plan.Milliseconds), new Expire(plan.Name));
        Refuse(!_crates.ContainsKey(plan.Name), Problem.Absent);
        return timer;
    }

    public bool Apply(Unplan unplan) => _plans.TryGetValue(unplan.Name, out var timer) && CancelTimer(timer);

    public int Apply(Expire expire)
    {
        if (_crates[expire.Name].Shelf % 2 == 0)
            Schedule(Now, new Discard(expire.Name));
        _notes[expire.Name] = $"{NewId()} {Caller?.Name}";
        return _notes.Count;
    }

    public string Apply(Misuse misuse) => misuse.How switch
    {
        0 => _notes[new string('k', 1100)] = "",
        1 => _notes["text"] = "\ud800",
        2 => $"{_parcels[_parcels.Count] = new Parcel(0) with { Weight = -1 }}",
        3 => $"{_crates.By(ByCode).EqualTo(null!).Count()}",
        4 => $"{ScheduleCancelable(Now, new Discard("\ud800")).Number}",
        5 => new string('x', 1 << 20),
        _ => $"{_parcels[_parcels.Count] = new Parcel(misuse.How)}",
    };

    public int Apply(Relabel relabel)
    {
        var crate = _crates[relabel.Name];
        _crates[relabel.Name] = crate with { Labels = crate.Labels.Add("é") };
        return _crates.By(ByLabels).From(0).Count();
    }

    public TablePage<Crate> Query(OnShelf on) => _crates.By(ByShelf).From(on.Shelf).Descending().ToPage(on.Size, cursor: null);

    public string Query(WithCode with) => $"{_crates.By(ByCode).EqualTo(with.Code!).Count()} {Caller?.Name} {ChainOwners.Count}";

    public string Query(Padding padding) => new string('x', padding.Length) + Now.ToUnixTimeMilliseconds();

    protected override void Begin(int version)
    {
        for (var i = 0; i < 4 * ChainOwners.Count; i++)
            _parcels[_parcels.Count] = new Parcel(version);
        if (version > 1)
            Schedule(Now.AddSeconds(1), new Expire("né1"));
        Refuse(version == 3, Problem.Closed);
    }

    protected override IReadOnlyList<TableMigration> MigrationsTo(int version) => version < 3 ? [] :
    [
        _crates.ForEachRow((name, crate) => _crates[name] = crate with { Id = NewId(), Shelf = Math.Max(0, crate.Shelf - 1) }),
        _parcels.ForEachRow((number, parcel) => _parcels[number] = new Parcel(parcel.Weight + 1)),
    ];

    protected override string? WhyDenied(ClientGrant grant, object request) =>
        grant.Name == "guest" && request is Discard or OnShelf && _crates.Count % 2 == 0 ? "guests must wait" : null;

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => grant.Name == "guest"
        ? new(change => change.Name != nameof(Plan), row => row.Table == "crates" && _crates.Count > 3)
        : null;
}

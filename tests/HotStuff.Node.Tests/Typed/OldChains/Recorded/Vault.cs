using System.Collections.Immutable;
using System.Text.Json;
using HotStuff.PrivateValues;

namespace HotStuff.Typed.Tests.Recorded;

public sealed record Lodge(string Name, PrivateValue Value, bool Refuses = false) : ICommand<PrivateValueStatus>;

public sealed record LodgeBundle(string Name, Bundle Bundle) : ICommand;

public sealed record LodgeDocument(string Name, JsonElement Document) : ICommand;

public sealed record LodgeText(string Name, string Text, byte[]? Bytes = null) : ICommand;

/// <summary>Stores its value in no row.</summary>
public sealed record Present(PrivateValue Value) : ICommand<PrivateValueStatus>;

public sealed record Duplicate(string Name, string To) : ICommand;

public sealed record Vacate(string Name, bool Erases) : ICommand<int>;

public sealed record Shred(string Name) : ICommand<PrivateValueStatus>;

public sealed record ShredLater(string Name, int Milliseconds) : ICommand;

[TimerOnly]
public sealed record ShredNow(PrivateValue Value) : ICommand<PrivateValueStatus>;

public sealed record StatusOfDeed(string Name) : IQuery<PrivateValueStatus>;

public sealed record StatusOfValue(PrivateValue Value) : IQuery<PrivateValueStatus>;

public sealed record Bundle(ImmutableArray<PrivateValue> Values, PrivateValue? Cover = null);

/// <summary>Rules that use private values in every way of typed format 5. Any change invalidates recorded-values.txt.</summary>
public sealed class Vault : TypedStateMachine
{
    private readonly Table<string, PrivateValue> _deeds = new("deeds");
    private readonly Table<string, Bundle> _bundles = new("bundles");
    private readonly Table<string, JsonElement> _documents = new("documents");
    private readonly Table<string, string> _texts = new("texts");
    private readonly PrivateValueTable _values = new(version => new ReaderShare(Values: 7 * version, Bytes: 30_000 * version));

    private enum Problem
    {
        Unwanted,
        Absent,
    }

    public override int LatestVersion => 3;

    internal override int StepBytes => 1500;

    public PrivateValueStatus Apply(Lodge lodge)
    {
        _deeds[lodge.Name] = lodge.Value;
        Refuse(lodge.Refuses, Problem.Unwanted);
        return _values.StatusOf(lodge.Value);
    }

    public void Apply(LodgeBundle lodge) => _bundles[lodge.Name] = lodge.Bundle;

    public void Apply(LodgeDocument lodge) => _documents[lodge.Name] = lodge.Document;

    public void Apply(LodgeText lodge) => _texts[lodge.Name] = lodge.Text;

    public PrivateValueStatus Apply(Present present) => _values.StatusOf(present.Value);

    public void Apply(Duplicate duplicate) => _deeds[duplicate.To] = Deed(duplicate.Name);

    public int Apply(Vacate vacate)
    {
        if (vacate.Erases && _bundles.TryGetValue(vacate.Name, out var bundle))
        {
            foreach (var value in bundle.Values)
                _values.Erase(value);
        }

        bool[] removed = [_deeds.Remove(vacate.Name), _bundles.Remove(vacate.Name), _documents.Remove(vacate.Name), _texts.Remove(vacate.Name)];
        return removed.Count(one => one);
    }

    public PrivateValueStatus Apply(Shred shred) => Apply(new ShredNow(Deed(shred.Name)));

    public void Apply(ShredLater later) => Schedule(Now.AddMilliseconds(later.Milliseconds), new ShredNow(Deed(later.Name)));

    public PrivateValueStatus Apply(ShredNow shred)
    {
        _values.Erase(shred.Value);
        return _values.StatusOf(shred.Value);
    }

    public PrivateValueStatus Query(StatusOfDeed status) => _values.StatusOf(Deed(status.Name));

    public PrivateValueStatus Query(StatusOfValue status) => _values.StatusOf(status.Value);

    protected override IReadOnlyList<TableMigration> MigrationsTo(int version) => version != 2 ? [] :
    [
        _deeds.ForEachRow((name, value) => _bundles[name] = new Bundle([value])),
    ];

    protected override string? WhyDenied(ClientGrant grant, object request) =>
        grant.Name == "guest" && request is UsePrivateValues ? "guests have no private values" : null;

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;

    private PrivateValue Deed(string name)
    {
        Refuse(!_deeds.TryGetValue(name, out var value), Problem.Absent);
        return value;
    }
}

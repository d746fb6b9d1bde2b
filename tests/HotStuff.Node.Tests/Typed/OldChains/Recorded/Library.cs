using System.Collections.Immutable;
using System.Text.Json;

namespace HotStuff.Typed.Tests.Recorded;

public record struct Line(string Item, long Cents);

public sealed record Buy(ImmutableArray<Line> Lines, ImmutableArray<string> Tags = default) : ICommand<string>;

public sealed record Shelve(int From, int Count, int Length) : ICommand<int>;

public sealed record ShelveLater(int Count, int Length) : ICommand;

[TimerOnly]
public sealed record Restock(int Number, int Length) : ICommand;

public sealed record Keep(JsonElement Document, bool Later = false) : ICommand;

[TimerOnly]
public sealed record Unpack(Box Box) : ICommand;

public sealed record Pack(int Levels) : ICommand;

public sealed record Box(int Level, Box? Inner = null);

public sealed record Walk(int Steps) : ICommand<int>;

public sealed record InDistrict(int Warehouse, int District) : IQuery<int>;

public sealed record ListBooks(int Size, bool ByLength = false, string? Cursor = null) : IQuery<TablePage<string>>;

public sealed record ListDocuments : IQuery<TablePage<JsonElement>>;

/// <summary>Rules that meet every difference between the typed formats 4 and 5. Any change invalidates recorded-library.txt.</summary>
public sealed class Library : TypedStateMachine
{
    private static readonly TableIndex<int, string> ByLength = new("length", book => book.Length);

    private readonly Table<(int Warehouse, int District), string> _books = new("books", ByLength);
    private readonly Table<int, JsonElement> _documents = new("documents");
    private readonly Table<int, string> _bills = new("bills");

    internal override int StepBytes => 16 * 1024;

    public string Apply(Buy buy) =>
        _bills[_bills.Count] = $"{string.Join(" + ", buy.Lines.Select(line => line.Cents / 100m))} {buy.Tags.IsDefaultOrEmpty}";

    public int Apply(Shelve shelve)
    {
        for (var number = shelve.From; number < shelve.From + shelve.Count; number++)
            _books[(1, number)] = new string('b', shelve.Length);
        return _books.Count;
    }

    public void Apply(ShelveLater later)
    {
        for (var number = 0; number < later.Count; number++)
            Schedule(Now.AddSeconds(1), new Restock(number, later.Length));
    }

    public void Apply(Restock restock) => _books[(2, restock.Number)] = new string('r', restock.Length);

    public void Apply(Keep keep)
    {
        if (keep.Later)
            _bills[_bills.Count] = "later";
        else
            _documents[_documents.Count] = keep.Document;
    }

    public void Apply(Pack pack) => Schedule(
        Now, new Unpack(Enumerable.Range(2, pack.Levels - 1).Aggregate(new Box(1), (inner, level) => new Box(level, inner))));

    public void Apply(Unpack unpack) => _bills[_bills.Count] = $"{unpack.Box.Level}";

    public int Apply(Walk walk) => Enumerable.Repeat(0, walk.Steps).Count(_bills.ContainsKey);

    public int Query(InDistrict of) => _books.ByKey().Within(of.Warehouse).Within(of.District).Count();

    public TablePage<string> Query(ListBooks list) =>
        list.ByLength ? _books.By(ByLength).ToPage(list.Size, list.Cursor) : _books.ByKey().ToPage(list.Size, list.Cursor);

    public TablePage<JsonElement> Query(ListDocuments list) => _documents.ByKey().ToPage(size: 10, cursor: null);
}

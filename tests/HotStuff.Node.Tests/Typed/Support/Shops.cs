using System.Collections.Immutable;

namespace HotStuff.Typed.Tests;

public enum Problem
{
    Invalid,
    SoldOut,
    NoSuchHold,
}

/// <summary>The old version of an application.</summary>
public static class Old
{
    public enum Size
    {
        Small,
        Large,
    }

    public sealed record Stock(string Item, int Count, Size Size = Size.Small, string? Note = null) : ICommand<Row>;

    public sealed record Hold(string Item, int Seconds) : ICommand<Guid>;

    public sealed record Release(Guid Hold) : ICommand;

    public sealed record Look(string Item) : IQuery<Row?>;

    public sealed record Row(int Count, Size Size, ImmutableSortedSet<string> Notes, DateTimeOffset At);

    public class Shop : TypedStateMachine
    {
        private readonly Table<string, Row> _items = new("items");
        private readonly Table<Guid, string> _holds = new("holds");

        protected virtual int Most => 1000;

        public Row Apply(Stock stock)
        {
            Refuse(stock.Count > Most, Problem.Invalid);
            var row = _items.GetValueOrDefault(stock.Item) ?? new Row(0, stock.Size, [], Now);
            _items[stock.Item] = row with { Count = row.Count + stock.Count, Notes = row.Notes.Add(stock.Note ?? ""), At = Now };
            return stock.Count == 13 ? throw new InvalidOperationException("unlucky") : _items[stock.Item];
        }

        public Guid Apply(Hold hold)
        {
            var id = NewId();
            Schedule(Now.AddSeconds(hold.Seconds), new Release(id));
            _holds[id] = hold.Item;
            var row = _items[hold.Item];
            Refuse(row.Count <= 0, Problem.SoldOut);
            _items[hold.Item] = row with { Count = row.Count - 1 };
            return id;
        }

        public void Apply(Release release)
        {
            Refuse(!_holds.TryGetValue(release.Hold, out var item), Problem.NoSuchHold);
            _holds.Remove(release.Hold);
            _items[item] = _items[item] with { Count = _items[item].Count + 1 };
        }

        public Row? Query(Look look) => _items.GetValueOrDefault(look.Item);
    }

    /// <summary>A rule has changed without a version.</summary>
    public sealed class StricterShop : Shop
    {
        protected override int Most => 5;
    }
}

/// <summary>The same program with one more member, enum value, command and table.</summary>
public static class New
{
    public enum Size
    {
        Small,
        Large,
        [Since(2)]
        Huge,
    }

    public sealed record Stock(string Item, int Count, Size Size = Size.Small, string? Note = null, [Since(2)] int? Price = null)
        : ICommand<Row>;

    public sealed record Hold(string Item, int Seconds, [Since(2)] bool IsGift = false) : ICommand<Guid>;

    public sealed record Release(Guid Hold) : ICommand;

    [Since(2)]
    public sealed record Drop(string Item) : ICommand<long>;

    public sealed record Look(string Item) : IQuery<Row?>;

    public sealed record Row(int Count, Size Size, ImmutableSortedSet<string> Notes, DateTimeOffset At, [Since(2)] int? Price = null)
    {
        public bool IsSoldOut => Count <= 0;
    }

    public sealed class Shop : TypedStateMachine
    {
        private readonly Table<string, Row> _items = new("items");
        private readonly Table<Guid, string> _holds = new("holds");

        [Since(2)]
        private readonly Table<string, long> _totals = new("totals");

        public override int LatestVersion => 2;

        public Row Apply(Stock stock)
        {
            Refuse(stock.Count > 1000, Problem.Invalid);
            var row = _items.GetValueOrDefault(stock.Item) ?? new Row(0, stock.Size, [], Now);
            _items[stock.Item] = row with
            {
                Count = row.Count + stock.Count,
                Notes = row.Notes.Add(stock.Note ?? ""),
                At = Now,
                Price = stock.Price ?? 1,
            };
            return stock.Count == 13 ? throw new ArgumentException("another message", nameof(stock)) : _items[stock.Item];
        }

        public Guid Apply(Hold hold)
        {
            var id = NewId();
            Schedule(Now.AddSeconds(hold.Seconds), new Release(id));
            _holds[id] = hold.Item;
            var row = _items[hold.Item];
            Refuse(row.IsSoldOut, Problem.SoldOut);
            _items[hold.Item] = row with { Count = row.Count - 1 };
            return id;
        }

        public void Apply(Release release)
        {
            Refuse(!_holds.TryGetValue(release.Hold, out var item), Problem.NoSuchHold);
            _holds.Remove(release.Hold);
            _items[item] = _items[item] with { Count = _items[item].Count + 1 };
        }

        public long Apply(Drop drop) => _totals["items"] -= _items.Remove(drop.Item) ? 1 : 0;

        public Row? Query(Look look) => _items.GetValueOrDefault(look.Item);

        protected override void Begin(int version)
        {
            if (version == 2)
                _totals["items"] = _items.Count;
        }
    }
}

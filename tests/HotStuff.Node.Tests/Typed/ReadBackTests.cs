using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using CsCheck;
using Google.Protobuf;

namespace HotStuff.Typed.Tests;

public sealed class ReadBackTests
{
    private static readonly Comparer<int> Descending = Comparer<int>.Create((one, other) => other.CompareTo(one));
    private static readonly EqualityComparer<int> ByParity = EqualityComparer<int>.Create((one, other) => one % 2 == other % 2, one => one % 2);
    private static readonly ImmutableSortedSet<int> HighestFirst = ImmutableSortedSet.Create(Descending, 1, 2);

    [Fact]
    [Trait("Run", "long")]
    public void A_collection_of_the_framework_is_read_back_the_same_or_reported() => Gen.Int[0, 9].ArrayUnique[0, 5].Select(Gen.Bool).Sample(
        (items, isUsual) =>
        {
            var (order, equality) = isUsual ? (null, null) : (Descending, ByParity);
            var pairs = items.Distinct(equality).ToDictionary(item => item, item => -item, equality);
            var text = isUsual ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;
            var words = items.Select(item => $"{"aBcDeFgHiJ"[item]}").ToArray();
            bool[] always =
            [
                IsStored(items), IsStored(items.ToList()), IsStored(new Queue<int>(items)), IsStored(new LinkedList<int>(items)),
                IsStored(new Collection<int>(items)), IsStored(new ObservableCollection<int>(items)), IsStored(new ConcurrentQueue<int>(items)),
                IsStored(items.ToImmutableArray()), IsStored(items.ToImmutableList()), IsStored(ImmutableQueue.Create(items)),
                IsStored<IImmutableList<int>>([.. items]), IsStored<IImmutableQueue<int>>([.. items]), IsStored<IList<int>>(items),
                IsStored<IReadOnlyList<int>>(items.AsReadOnly()), IsStored<IReadOnlyCollection<int>>(new SortedSet<int>(items, order)),
                IsStored(items.Select(item => item + 1)),
            ];
            bool[] withUsualComparer =
            [
                IsStored(items.ToHashSet(equality)), IsStored(pairs), IsStored(new OrderedDictionary<int, int>(pairs, equality)),
                IsStored(new SortedSet<int>(items, order)), IsStored(new SortedList<int, int>(pairs, order)),
                IsStored(new SortedDictionary<int, int>(pairs, order)), IsStored(items.ToImmutableSortedSet(order)),
                IsStored(pairs.ToImmutableSortedDictionary(order)), IsStored(pairs.ToImmutableSortedDictionary(null, equality)),
                IsStored<ICollection<int>>(items.ToHashSet(equality)), IsStored(words.ToHashSet(text)), IsStored(words.ToImmutableSortedSet(text)),
                IsStored(words.ToDictionary(word => word, text)), IsStored(words.ToImmutableSortedDictionary(word => word, _ => 1, text)),
            ];
            using var blocking = new BlockingCollection<int>();
            bool[] never =
            [
                IsStored(items.AsReadOnly()), IsStored(pairs.AsReadOnly()), IsStored(items.ToHashSet().AsReadOnly()), IsStored(blocking),
                IsStored(new ReadOnlyObservableCollection<int>([.. items])), IsStored(new ArraySegment<int>(items)), IsStored(pairs.Keys),
                IsStored(items.ToLookup(item => item)), IsStored(items.Order()), IsStored(items.ToImmutableList().ToBuilder()),
                IsStored(new Stack<int>(items)), IsStored(ImmutableStack.Create(items)), IsStored(new ConcurrentStack<int>(items)),
                IsStored(new ConcurrentBag<int>(items)), IsStored(new ConcurrentDictionary<int, int>(pairs)), IsStored(items.ToFrozenSet()),
                IsStored(pairs.ToFrozenDictionary()), IsStored(items.ToImmutableHashSet()), IsStored(pairs.ToImmutableDictionary()),
                IsStored(new ArrayList(items)), IsStored(new Hashtable(pairs)), IsStored(new BitArray(items)), IsStored(ByteString.Empty),
            ];
            Assert.All(always, Assert.True);
            Assert.All(withUsualComparer, isStored => Assert.Equal(isUsual, isStored));
            Assert.All(never, Assert.False);
        },
        iter: 20,
        threads: 1);

    [Fact]
    public void A_write_that_would_lose_something_fails_and_names_the_member()
    {
        Fails(".Item[].Item would lose its comparer", ImmutableArray.Create(new Box<ImmutableSortedSet<int>>(HighestFirst)));
        Fails(".Item[].Value cannot be read back as ByteString", new Dictionary<int, ByteString> { [1] = ByteString.Empty });
        Fails(".Item cannot be read back as Basket", new Basket([1]));
        Fails(".Item cannot be read back", ImmutableSortedSet.Create(Comparer<Box<int>>.Create((a, b) => a.Item - b.Item), new Box<int>(1), new Box<int>(2)));
        Fails("parameter amount needs a property", new Unbound(1));
        Fails(".Item.Owner would be lost", new Tags { Owner = "alpha" });
        Fails<List<int>>("instead of Tags", new Tags());
        Fails(".Item.Tries would be read back with another value", new Omitted(0));
        Fails(".Item.Cents would be read back with another value", new Doubled(1));
        Fails(".Item.Left would be read back with another value", new Swapped(1, 2));
        Fails(".Item cannot be read back: negative", new Checked(1) with { Size = -1 });
        Fails("cannot be read back: negative", Enumerable.Range(1, 1).Select(size => new Checked(size) with { Size = -1 }));
        Fails<Shape>("would be read back as Shape instead of Dot", new Dot());
        Fails(".Item has half of a surrogate pair", "😀"[..1]);

        static void Fails<T>(string problem, T item) => Assert.Contains(problem, ProblemOf(new Box<T>(item)), StringComparison.Ordinal);
    }

    [Fact]
    public void Unusual_rows_that_lose_nothing_are_stored()
    {
        Assert.Null(ProblemOf((new Ranking(HighestFirst), new Omitted(1), new Tags { 1 }, new Checked(1), "\uFFFD😀")));
        Assert.Null(ProblemOf((new Checked(1), ImmutableSortedSet.Create("a", "B"), new Uri("https://a.example"), new byte[1], (int?)1)));
    }

    [Fact]
    public void The_check_does_not_run_a_query_again()
    {
        var runs = 0;

        Assert.Null(ProblemOf(Enumerable.Range(0, 2).Select(_ => new Checked(++runs))));

        Assert.Equal(2, runs);
    }

    [Fact]
    public void Ordinary_rows_are_not_read_back()
    {
        Assert.True(IsSafe(new Fellow("a")));
        Assert.True(IsSafe<Payment>(new Card(Guid.Empty, (1, null), [new Card(default, default, [], [], null)], ["a"], [])));
        Assert.True(IsSafe(new Box<Dictionary<string, List<Box<int>>>>(new(StringComparer.Ordinal) { ["a"] = [new(1)] })));
        Assert.False(IsSafe(new Checked(1)));

        static bool IsSafe<T>(T row) => StoredType.Of(typeof(T), new JsonRules(1, FillsLists: true)).IsSafe(row);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_earlier_format_stores_the_row_and_warns_once(int format)
    {
        var machine = new OneTable<int, Omitted>(rows => (rows[1] = rows[2] = new Omitted(0)).Tries + rows[1].Tries);
        List<string> warnings = [];
        machine.Writes.Warn = warnings.Add;

        Assert.Equal("\0\"3\""u8.ToArray(), machine.Run(Machines.Command(1, "Do", "{}"), format: format));
        Assert.StartsWith("Omitted.Tries would be", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_command_of_a_timer_is_checked_too()
    {
        await using var chain = new InMemoryClient(new Repeater());

        var failure = await Assert.ThrowsAsync<RefusedException>(() => new TypedClient(chain).SendAsync(new Repeat([])));

        Assert.StartsWith("Repeat failed: Repeat.Bids would lose its comparer", failure.Message, StringComparison.Ordinal);
    }

    private static bool IsStored<T>(T items)
        where T : IEnumerable
    {
        if (RecordTypes.Within([typeof(T)], 1).Exists(type => RecordTypes.Problem(type, 1) is not null))
            return false;
        var problem = ProblemOf(new Box<T>(items), copy => Assert.Equal(items.Cast<object>().ToArray(), copy.Item.Cast<object>().ToArray()));
        if (problem is not null)
            Assert.Contains(">.Item", problem, StringComparison.Ordinal);
        // The second member forces the round trip, which must agree with its shortcut.
        Assert.Equal(problem is null, ProblemOf((items, new Checked(1))) is null);
        return problem is null;
    }

    private static string? ProblemOf<T>(T row, Action<T>? check = null)
    {
        var machine = new OneTable<int, T>(rows =>
        {
            rows[1] = row;
            check?.Invoke(rows[1]);
            return "";
        });
        machine.Run(Machines.Command(1, "Do", "{}"), format: 4);
        return ((IExplainedMachine)machine).LastFailure?.Message;
    }

    private sealed record Box<T>(T Item);

    private sealed record Omitted([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Tries = 3);

    private sealed record Basket(ImmutableList<int> Items) : IEnumerable<int>
    {
        public IEnumerator<int> GetEnumerator() => Items.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private sealed class Unbound(int amount)
    {
        public int Cents { get; init; } = amount;
    }

    private sealed class Tags : List<int>
    {
        public string? Owner { get; init; }
    }

    private sealed record Doubled(int Cents)
    {
        public int Cents { get; } = 2 * Cents;
    }

    private sealed record Swapped(int Left, int Right)
    {
        public int Left { get; } = Right;

        public int Right { get; } = Left;
    }

    private sealed record Checked(int Size)
    {
        public int Size { get; init; } = Size >= 0 ? Size : throw new InvalidOperationException("negative");
    }

    private sealed record Ranking(ImmutableSortedSet<int> Bids)
    {
        public ImmutableSortedSet<int> Bids { get; init; } = Bids.WithComparer(Descending);
    }

    [JsonDerivedType(typeof(Dot))]
    private record Shape;

    private sealed record Dot : Shape;

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment(Guid Id);

    private sealed record Card(Guid Id, (int, decimal?) Sum, ImmutableArray<Payment> Parts, ImmutableSortedSet<string> Notes, byte[]? Photo)
        : Payment(Id)
    {
        public int Tries { get; init; } = 3;
    }

    private sealed record Repeat(ImmutableSortedSet<int> Bids) : ICommand;

    private sealed class Repeater : TypedStateMachine
    {
        public void Apply(Repeat repeat) => Schedule(Now, repeat with { Bids = HighestFirst });
    }
}

using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using CsCheck;
using Google.Protobuf;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class ReadBackTests
{
    internal static readonly Comparer<int> Descending = Comparer<int>.Create((one, other) => other.CompareTo(one));
    private static readonly EqualityComparer<int> ByParity = EqualityComparer<int>.Create((one, other) => one % 2 == other % 2, one => one % 2);
    internal static readonly ImmutableSortedSet<int> HighestFirst = ImmutableSortedSet.Create(Descending, 1, 2);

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
                IsStored(items.Select(item => item + 1)), IsStored<ICollection<int>>(items),
            ];
            bool[] withUsualComparer =
            [
                IsStored(items.ToHashSet(equality)), IsStored(pairs), IsStored(new OrderedDictionary<int, int>(pairs, equality)),
                IsStored(new SortedSet<int>(items, order)), IsStored(new SortedList<int, int>(pairs, order)),
                IsStored(new SortedDictionary<int, int>(pairs, order)), IsStored(items.ToImmutableSortedSet(order)),
                IsStored(pairs.ToImmutableSortedDictionary(order)), IsStored(pairs.ToImmutableSortedDictionary(null, equality)),
                IsStored(words.ToHashSet(text)), IsStored(words.ToImmutableSortedSet(text)),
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

    [Theory]
    [InlineData("private setter", "Wallet.IsFrozen would be lost")]
    [InlineData("no setter", "Cart.Items would be lost")]
    [InlineData("private field", "Batch.IsClosed would be lost")]
    [InlineData("hidden", "Renamed.Id would be lost")]
    [InlineData("set", "instead of HashSet")]
    [InlineData("sorted set", "instead of SortedSet")]
    [InlineData("reserved name", "Document cannot be read back")]
    [InlineData("in a set", "[] would lose its comparer")]
    [InlineData("in memory", "[] would lose its comparer")]
    [InlineData("node", "would lose its comparer")]
    [InlineData("lazy text", "half of a surrogate pair")]
    [InlineData("lazy record", "another value")]
    [InlineData("converter", "another value")]
    public void A_loss_that_the_declared_members_do_not_show_fails_the_write(string kind, string expected)
    {
        var problem = kind switch
        {
            "private setter" => ProblemOf(new Wallet().Freeze()),
            "no setter" => ProblemOf(new Cart { Items = { "tea" } }),
            "private field" => ProblemOf(new Batch().Close()),
            "hidden" => ProblemOf((Renamed)((Numbered)new Renamed() with { Id = 7 })),
            "set" => ProblemOf<ICollection<int>>(new HashSet<int> { 1 }),
            "sorted set" => ProblemOf<ICollection<int>>(new SortedSet<int> { 1 }),
            "reserved name" => ProblemOf<Document>(new Invoice("a")),
            "in a set" => ProblemOf<IEnumerable<ImmutableSortedSet<int>>>(new HashSet<ImmutableSortedSet<int>> { HighestFirst }),
            "in memory" => ProblemOf(new ReadOnlyMemory<ImmutableSortedSet<int>>([HighestFirst])),
            "node" => ProblemOf<JsonNode>(new JsonArray(new JsonObject(new JsonNodeOptions { PropertyNameCaseInsensitive = true }))),
            "lazy text" => ProblemOf(Enumerable.Range(1, 1).Select(length => "😀"[..length])),
            "lazy record" => ProblemOf(Enumerable.Range(1, 1).Select(cents => new Doubled(cents))),
            _ => ProblemOf(new Serials([1, 1])),
        };

        Assert.Contains(expected, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void An_absent_list_is_no_loss()
    {
        Grown[] row = [new(new Checked(1)), new(new Checked(2), [1])];
        var type = StoredType.Of(row.GetType(), new JsonRules(2, FillsLists: true));

        Assert.Null(RoundTrip.Problem(row, TypedJson.Write(row, type.Json, JsonText.Utf8), type, hasInvalidText: false));
    }

    [Fact]
    public void A_cache_or_an_unchanged_field_is_no_loss()
    {
        var batch = new Batch { 1, 2 };
        Assert.Equal(3, batch.Total);

        Assert.Null(ProblemOf((batch, new Wallet { Euros = 1 }, new Cart(), new Renamed(), JsonNode.Parse("[{}]"))));
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, -1)]
    [InlineData(4, 1)]
    [InlineData(4, -1)]
    [InlineData(Latest.Format, 1)]
    [InlineData(Latest.Format, -1)]
    public void A_row_is_serialized_once_even_if_it_is_unreadable(int format, int size)
    {
        var runs = 0;

        WarningsOf((new Serials(Enumerable.Range(0, 3).Select(_ => ++runs)), new Checked(1) with { Size = size }), format);

        Assert.Equal(3, runs);
    }

    [Fact]
    public void A_replacement_character_does_not_make_a_write_expensive() =>
        Assert.InRange(AllocatedBy(("\uFFFD", new int[50_000])), 0, 2 * AllocatedBy(("a", new int[50_000])));

    [Fact]
    public void The_cost_of_an_unreadable_row_does_not_grow_with_its_depth()
    {
        var leaf = new Link(null, new Checked(1) with { Size = -1 }, [.. new int[50_000]]);
        var deep = Enumerable.Range(0, 50).Aggregate(leaf, (next, _) => new Link(next, null, []));

        Assert.Contains("cannot be read back: negative", ProblemOf(deep), StringComparison.Ordinal);
        Assert.InRange(AllocatedBy(deep), 0, 5 * AllocatedBy(leaf));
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
        machine.Run(Machines.Command(1, "Do", "{}"));
        return ((IExplainedMachine)machine).LastFailure?.Message;
    }

    internal static List<string> WarningsOf<T>(T row, int format)
    {
        var machine = new OneTable<int, T>(rows => (rows[1] = row) is null);
        List<string> warnings = [];
        machine.State.Writes.Warn = warnings.Add;
        machine.Run(Machines.Command(1, "Do", "{}"), format: format);
        return warnings;
    }

    private static long AllocatedBy<T>(T row)
    {
        _ = ProblemOf(row);
        var before = GC.GetAllocatedBytesForCurrentThread();
        _ = ProblemOf(row);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private sealed record Box<T>(T Item);

    private sealed record Link(Link? Next, Checked? Leaf, ImmutableArray<int> Load);

    private sealed record Grown(Checked Size, [Since(2)] ImmutableArray<int> Added = default);

    private abstract class Priced
    {
        public long Cents { get; set; }

        public decimal Euros { get => Cents / 100m; set => Cents = (long)(value * 100); }
    }

    private sealed class Wallet : Priced
    {
        public bool IsFrozen { get; private set; }

        public Wallet Freeze()
        {
            IsFrozen = true;
            return this;
        }
    }

    private sealed class Cart : Priced
    {
        public List<string> Items { get; } = [];
    }

    private sealed class Batch : List<int>
    {
        private int _closings;
        private int? _total;

        public bool IsClosed => _closings > 0;

        public int Total => _total ??= this.Sum();

        public Batch Close()
        {
            _closings++;
            return this;
        }
    }

    private record Numbered
    {
        public int Id { get; init; }
    }

    private sealed record Renamed : Numbered
    {
        public new string Id { get; init; } = "";
    }

    [JsonDerivedType(typeof(Invoice), "invoice")]
    [JsonDerivedType(typeof(CountedReads), "counted")]
    internal abstract record Document;

    internal sealed record Invoice([property: JsonPropertyName("$schema")] string Schema) : Document;

    internal sealed record CountedReads : Document
    {
        public int Reads { get => ++field; set; }
    }

    [JsonConverter(typeof(DistinctSerials))]
    private sealed record Serials(IEnumerable<int> All);

    private sealed class DistinctSerials : JsonConverter<Serials>
    {
        public override Serials Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonSerializer.Deserialize<int[]>(ref reader, options)!.Distinct());

        public override void Write(Utf8JsonWriter writer, Serials value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.All, options);
    }

    internal sealed record Omitted([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Tries = 3);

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

    internal sealed record Checked(int Size)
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

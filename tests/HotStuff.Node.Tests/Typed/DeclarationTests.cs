using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace HotStuff.Typed.Tests;

public sealed class DeclarationTests
{
    [Theory]
    [InlineData(typeof(WithField), "Count can change")]
    [InlineData(typeof(WithList), "Names can change")]
    [InlineData(typeof(WithWrongAnswer), "Apply(Do) must return String")]
    [InlineData(typeof(WithPrivateMethod), "Apply(Do) must be public")]
    [InlineData(typeof(WithQueryAsCommand), "a record that is an ICommand")]
    [InlineData(typeof(WithTwoNames), "two commands or queries are called Release")]
    [InlineData(typeof(WithTwoTables), "two tables are called a")]
    [InlineData(typeof(WithLateTable), "must be initialized where it is declared")]
    [InlineData(typeof(With<int, New.Row>), "has [Since(2)]: override LatestVersion")]
    [InlineData(typeof(With<int, Required>), "Required.More has [Since], so older data lacks it")]
    [InlineData(typeof(With<int, DateTime?[]>), "DateTime is read in each machine's time zone")]
    [InlineData(typeof(With<int, (int, ImmutableHashSet<string>)>), "ImmutableHashSet<String> has another order")]
    [InlineData(typeof(With<int, SortedDictionary<string, int>>), "has another order")]
    [InlineData(typeof(With<int, IDisposable>), "IDisposable cannot be read back")]
    [InlineData(typeof(With<int, IReadOnlyDictionary<string, int>>), "has another order")]
    [InlineData(typeof(With<int, ImmutableSortedSet<(string, int)>>), "is sorted by each machine's culture")]
    [InlineData(typeof(With<int, Either?>), "Either is a union")]
    [InlineData(typeof(With<int, ImmutableStack<int>>), "is read back in reverse")]
    [InlineData(typeof(With<int, System.Numerics.BigInteger>), "would be lost")]
    [InlineData(typeof(With<int, PrivatelySet>), "PrivatelySet.Cents would be lost")]
    [InlineData(typeof(With<int, Initialized>), "[Since] of Initialized.Mails belongs on a parameter")]
    [InlineData(typeof(With<int, Money>), "[Since] of Money.Currency belongs on a parameter")]
    [InlineData(typeof(With<int, Derived>), "[Since] of Derived.Most belongs on a parameter")]
    [InlineData(typeof(With<int, Converted>), "Converted.Day has a [JsonConverter]")]
    [InlineData(typeof(WithArray), "Counts can change")]
    [InlineData(typeof(With<double, int>), "Double cannot be a table's key")]
    [InlineData(typeof(With<int?[], int>), "cannot be a table's key")]
    public void A_mistake_fails_the_constructor_and_is_reported(Type machine, string problem) =>
        Assert.Contains(problem, Record.Exception(() => Activator.CreateInstance(machine)).GetBaseException().Message, StringComparison.Ordinal);

    [Fact]
    public async Task A_subtype_that_is_not_declared_is_not_stored_as_its_base() => Assert.Equal(
        RefusalKind.Failed, await new OneTable<int, Payment>(rows => rows[1] = new Cash(1)).Connect().SendAsync(new Do()).RefusalAsync());

    [Fact]
    public async Task A_first_subtype_and_a_table_begin_with_their_version()
    {
        await using var client = new InMemoryClient(new Later()) { Version = 1 };
        var machine = new TypedClient(client);
        await machine.SendAsync(new Pay(new Payment(1)));
        Assert.Equal(RefusalKind.NotUnderstood, await machine.SendAsync(new Pay(new Payment(1), new Card())).RefusalAsync());
        Assert.Equal(RefusalKind.Failed, await machine.SendAsync(new Do()).RefusalAsync());

        client.Version = 2;

        await machine.SendAsync(new Pay(new Payment(1), new Card()));
        Assert.Equal("0", await machine.SendAsync(new Do()));
    }

    [Fact]
    public void A_contract_shows_the_parts_of_keys_and_the_ways_in_which_members_are_read()
    {
        var lines = Contract.Of(new With<Payment, Options>());

        Assert.Contains("1 table rows: (Cents: Int32) -> Options", lines);
        Assert.Contains("1 type Options(name: String required, tries: Int32 init = 3, share: FileShare init = None)", lines);
        Assert.Contains(lines, line => line.EndsWith(" [flags]", StringComparison.Ordinal));
    }

    private sealed record Required([Since(2)] int More);

    private sealed record PrivatelySet
    {
        public long Cents { get; private set; }
    }

    private sealed record Initialized
    {
        [Since(2)]
        public bool Mails { get; init; } = true;
    }

    private sealed record Options
    {
        public required string Name { get; init; }

        public int Tries { get; init; } = 3;

        public FileShare Share { get; init; }
    }

    private readonly record struct Money(long Cents, [Since(2)] string? Currency = null);

    private record Base([Since(2)] int Most = 0);

    private sealed record Derived(int Most = 0) : Base(Most);

    private sealed record Converted([property: JsonConverter(typeof(JsonStringEnumConverter))] DayOfWeek Day);

    private union Either(int, DateTime);

    private record Payment(int Cents);

    private sealed record Cash(int Cents) : Payment(Cents);

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Means;

    [Since(2)]
    private sealed record Card : Means;

    private sealed record Pay(Payment Payment, [Since(2)] Means? Means = null) : ICommand;

    private sealed class Later : TypedStateMachine
    {
        [Since(2)]
        private readonly Table<int, int> _rows = new("rows");

        public override int LatestVersion => 2;

        public void Apply(Pay pay) => NewId();

        public string Apply(Do command) => $"{_rows.Count}";
    }

    private sealed class WithArray : TypedStateMachine
    {
        public int[] Counts { get; } = [0];
    }

    private sealed class With<TKey, TRow> : TypedStateMachine
        where TKey : notnull
    {
        public Table<TKey, TRow> Rows { get; } = new("rows");
    }

    private sealed class WithField : TypedStateMachine
    {
        public int Count { get; set; }
    }

    private sealed class WithList : TypedStateMachine
    {
        public IList<string> Names { get; } = [];
    }

    private sealed class WithWrongAnswer : TypedStateMachine
    {
        public static int Apply(Do command) => 1;
    }

    private sealed class WithPrivateMethod : TypedStateMachine
    {
        internal string Apply(Do command) => $"{Now}";
    }

    private sealed class WithQueryAsCommand : TypedStateMachine
    {
        public static string Apply(Ask query) => "";
    }

    private sealed class WithTwoNames : TypedStateMachine
    {
        public void Apply(Old.Release release) => NewId();

        public void Apply(New.Release release) => NewId();
    }

    private sealed class WithTwoTables : TypedStateMachine
    {
        public Table<int, int> First { get; } = new("a");

        public Table<int, int> Second { get; } = new("a");
    }

    private sealed class WithLateTable : TypedStateMachine
    {
        public WithLateTable() => Rows = new("rows");

        public Table<int, int> Rows { get; }
    }
}

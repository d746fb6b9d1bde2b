using System.Text;
using static HotStuff.Typed.Tests.Machines;
using static HotStuff.Typed.Tests.Register;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class IndexTests
{
    private static readonly TableIndex<string, Person> LateMail = new("mail", person => person.Mail, unique: true, since: 2);
    private static readonly TableIndex<char, Person> LateInitial = new("initial", person => person.Mail![0], since: 2);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public async Task A_unique_index_refuses_a_duplicate_and_the_command_changes_nothing(int format)
    {
        using var register = new Register(Age, Mail);
        register.Chain.TypedFormat = format;
        await register.RunAsync(people => people[1] = new Person("ann", Age: 30));

        var refusal = await register.RefusalAsync(people =>
        {
            people[2] = new Person("bob", Age: 31);
            people[3] = new Person("ann", Age: 32);
        });

        Assert.Equal((RefusalKind.Refused, "DuplicateKey"), (refusal.Kind, refusal.Code));
        Assert.Equal(format >= 2 ? "another row of the table people has the same key in the unique index mail" : null, refusal.Detail);
        await register.RunAsync(people => Assert.Equal((1, 1, 1), (people.Count, people.By(Age).Count(), people.By(Mail).Count())));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public async Task An_index_key_that_is_too_long_is_a_caller_error(int format)
    {
        using var register = new Register(Mail);
        register.Chain.TypedFormat = format;
        await register.RunAsync(people => people[1] = new Person(new string('a', 1_000 - "peoplemail".Length - 8)));

        var refusal = await register.RefusalAsync(people => people[1] = new Person(new string('a', 1_024)));

        Assert.Equal(RefusalKind.NotUnderstood, refusal.Kind);
        Assert.Contains("a key of the index mail of the table people is too long", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_descending_loop_may_remove_its_rows()
    {
        using var register = new Register(Age);
        await register.RunAsync(people => Add(people, 5));

        await register.RunAsync(people =>
        {
            Assert.Equal([4, 3, 2, 1, 0], people.By(Age).Descending().Select(row => row.Key).Where(people.Remove).ToList());
            Assert.Empty(people.By(Age));
        });
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(Latest.Format, false)]
    [InlineData(Latest.Format, true)]
    public async Task An_index_is_filled_when_its_version_begins(int format, bool isOnDisk)
    {
        using var register = new Register(LateMail);
        (register.Chain.Version, register.Chain.TypedFormat) = (1, format);
        if (isOnDisk)
            register.UseDisk();
        await register.RunAsync(people => Add(people, 200));
        register.WriteBatch();
        Assert.Equal(RefusalKind.Failed, (await register.RefusalAsync(people => people.By(LateMail))).Kind);

        register.Chain.Version = 2;

        await register.RunAsync(people => Assert.Equal(Enumerable.Range(0, 200), people.By(LateMail).Select(row => row.Key)));
        Assert.Equal("DuplicateKey", (await register.RefusalAsync(people => people[-1] = people[199])).Code);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public void An_index_changes_no_byte_before_its_version(int format)
    {
        static IStateMachine Create(params TableIndex<Person>[] indexes) => new Twins(indexes);
        var old = Create();
        var next = Create(LateMail);

        Assert.Equal(old.Run(Command(1, "Do", "{}"), format: format), next.Run(Command(1, "Do", "{}"), format: format));
        Assert.Equal(old.SnapshotOf(), next.SnapshotOf());
    }

    [Fact]
    public async Task Rows_that_an_index_would_refuse_do_not_stop_its_version_and_can_be_repaired()
    {
        using var register = new Register(LateMail, LateInitial) { Chain = { Version = 1 } };
        await register.RunAsync(people =>
        {
            people[1] = people[2] = new Person("twin");
            people[3] = new Person(new string('x', 2_000));
            people[4] = new Person("");
        });

        register.Chain.Version = 2;

        await register.RunAsync(people =>
        {
            Assert.Equal([4, 1, 2], people.By(LateMail).Select(row => row.Key));
            Assert.Equal([1, 2, 3], people.By(LateInitial).Select(row => row.Key));
            Assert.Throws<DuplicateKeyException>(() => people[5] = people[1]);
            Assert.Throws<NullReferenceException>(() => people[5] = new Person(Mail: null));
            people[2] = people[2] with { Age = 7 };
            people[3] = new Person("short");
            people.Remove(4);
            Assert.Equal([3, 1, 2], people.By(LateMail).Select(row => row.Key));
        });
    }

    [Fact]
    public async Task A_row_of_format_3_that_cannot_be_read_does_not_stop_the_version_of_an_index_and_can_be_removed()
    {
        Action<Table<int, Label>> work = labels => labels[1] = labels[2] = new Label("a") with { Text = "" };
        await using var chain = new InMemoryClient(new Labels(labels => work(labels))) { Version = 1, TypedFormat = 3 };
        await new TypedClient(chain).SendAsync(new Do());

        (chain.Version, chain.TypedFormat) = (2, Latest.Format);
        work = labels =>
        {
            Assert.Empty(labels.By(Labels.ByText));
            Assert.True(labels.Remove(1));
            labels[2] = new Label("b");
            Assert.Equal(2, Assert.Single(labels.By(Labels.ByText)).Key);
        };

        await new TypedClient(chain).SendAsync(new Do());
    }

    [Fact]
    public async Task Index_entries_have_their_documented_bytes_and_are_no_rows_of_the_change_feed()
    {
        using var register = new Register(Mail);

        await register.RunAsync(people => people[1] = new Person("ab"));

        var entry = Assert.Single(register.Machine.EntriesOf(), entry => entry.Key is [0, (byte)'i', ..]);
        Assert.Equal("\0ipeople\0mail\0bc\0\u0080\0\0\0\0\0\0\u0001", Encoding.Latin1.GetString(entry.Key));
        Assert.Empty(entry.Value);
        Assert.Equal("people", Assert.Single(Assert.Single(register.Machine.ChangesOf(), change => !change.StartsVersion).Rows!).Table);
    }

    [Fact]
    public void A_contract_has_each_index_from_its_version_on()
    {
        var day = new TableIndex<DayOfWeek, Person>("day", _ => DayOfWeek.Monday);

        var lines = Contract.Of(new Twins([LateMail, day]));

        Assert.Equal(
            ["1 index day of people: DayOfWeek", "2 index day of people: DayOfWeek", "2 index mail of people: String unique"],
            lines.Where(line => line.Contains(" index ", StringComparison.Ordinal)));
        Assert.Contains(lines, line => line.StartsWith("1 type DayOfWeek: Sunday = 0", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_mistake_in_the_declaration_of_an_index_is_reported()
    {
        using var register = new Register(Age);

        Names("have the same name", () => new Twins([Mail, LateMail]));
        Names("needs version 3: override LatestVersion", () => new Twins([new TableIndex<int, Person>("a", _ => 1, since: 3)]));
        Names("Double cannot be a table's key", () => new Twins([new TableIndex<double, Person>("a", _ => 1)]));
        Names("visible ASCII characters", () => new TableIndex<int, Person>("a\0", _ => 1));
        Names("[Since] has no effect on the index Marked", () => new WithSince());
        var refusal = await register.RefusalAsync(people => people.By(Mail));
        Assert.Contains("The index mail was not passed to the table people", refusal.Message, StringComparison.Ordinal);

        static void Names(string problem, Func<object> create) =>
            Assert.Contains(problem, Record.Exception(create).Message, StringComparison.Ordinal);
    }

    private static void Add(Table<int, Person> people, int count)
    {
        for (var key = 0; key < count; key++)
            people[key] = new Person($"{key:000}", Age: key);
    }

    private sealed class Twins(TableIndex<Person>[] indexes) : TypedStateMachine
    {
        private readonly Table<int, Person> _people = new("people", indexes);

        public override int LatestVersion => 2;

        public string Apply(Do command) => $"{_people[1] = _people[2] = new Person("twin")}";
    }

    /// <summary>A with expression skips the check, and reading the row does not.</summary>
    private sealed record Label(string Text)
    {
        public string Text { get; init; } = Text.Length > 0 ? Text : throw new ArgumentException("The text is empty.", nameof(Text));
    }

    private sealed class Labels(Action<Table<int, Label>> work) : TypedStateMachine
    {
        public static readonly TableIndex<string, Label> ByText = new("text", label => label.Text, since: 2);

        private readonly Table<int, Label> _labels = new("labels", ByText);

        public override int LatestVersion => 2;

        public string Apply(Do command)
        {
            work(_labels);
            return "";
        }
    }

    private sealed class WithSince : TypedStateMachine
    {
        [Since(2)]
        public static readonly TableIndex<int, int> Marked = new("a", row => row);
    }
}

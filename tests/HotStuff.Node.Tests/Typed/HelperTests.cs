using System.Collections.Frozen;
using System.Collections.Immutable;
using HotStuff.Crypto;
using HotStuff.Hosting.Tests.Support;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace HotStuff.Typed.Tests;

/// <summary>The objects that a state machine holds in its fields.</summary>
public sealed class HelperTests
{
    [Fact]
    public async Task The_manuals_rules_in_several_files_work_without_a_warning()
    {
        var depot = new SeveralFiles.Depot();
        var client = new TypedClient(new InMemoryClient(depot));
        var source = Checkout.Read("tests/HotStuff.Node.Tests/Typed/Support/Depot.cs");

        await client.SendAsync(new SeveralFiles.Ship("tea"));

        Assert.Equal(RefusalKind.Refused, await client.SendAsync(new SeveralFiles.Ship("tea")).RefusalAsync());
        Assert.Empty(Declarations.WarningsAbout(depot));
        Assert.Contains(source[source.IndexOf("// Depot.cs", StringComparison.Ordinal)..], Checkout.Read("docs/build/services.md"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_state_machine_whose_only_table_is_in_a_helper_cannot_be_created() => Assert.StartsWith(
        "Composed: the table orders in Book.Orders cannot be used",
        Assert.Throws<InvalidOperationException>(() => new Composed()).Message,
        StringComparison.Ordinal);

    [Fact]
    public void State_and_settings_in_helpers_get_a_warning()
    {
        Warns("the table orders in Book.Orders cannot be used", new Book());
        Warns("Tally.Count can change", new Box(new Tally()));
        Warns("Tally.Count can change", ImmutableArray.Create((1, new Tally()), (2, new Tally())));
        Warns("Tally.Count can change", ImmutableSortedDictionary<int, Tally>.Empty.Add(1, new Tally()));
        Warns("Box.Content can change", new Box(new List<int>()));
        Warns("Holder.Helper can change", new List<int>());
        Warns("Tax takes IOptions<Tally>, which can differ between members", new Tax(Options.Create(new Tally())));

        static void Warns(string problem, object helper) =>
            Assert.StartsWith(problem, Assert.Single(Declarations.WarningsAbout(new Holder(helper))), StringComparison.Ordinal);
    }

    [Fact]
    public void Immutable_helpers_loggers_and_cycles_get_no_warning()
    {
        IReadOnlyList<int> numbers = [1, 2];
        object helpers = (new Box("a"), numbers, numbers.ToFrozenSet(), default(ImmutableArray<Box>), NullLogger.Instance, Register.Mail, new Ring());

        Assert.Empty(Declarations.WarningsAbout(new Holder(helpers)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_whose_rules_take_settings_starts_and_logs_a_warning()
    {
        var log = new LogLines();

        await using var cluster = await TestCluster.CreateAsync<Taxed>(
            new() { Chain = ChainOptions.Default, Replicas = 1, Configure = (_, host) => host.Logging.AddProvider(log).SetMinimumLevel(LogLevel.Warning) });

        Assert.Single(log.All, line => line.Level == LogLevel.Warning && line.Text.Contains("Taxed takes IOptions<Tally>", StringComparison.Ordinal));
    }

    private sealed record Box(object Content);

    private sealed class Ring
    {
        public Ring() => Next = this;

        public Ring Next { get; }
    }

    private sealed class Tally
    {
        public int Count { get; set; }
    }

    private sealed class Tax(IOptions<Tally> options)
    {
        public int Percent { get; } = options.Value.Count;
    }

    private sealed class Book
    {
        public Table<int, int> Orders { get; } = new("orders");
    }

    private sealed class Composed : TypedStateMachine
    {
        public Book Book { get; } = new();
    }

    private sealed class Taxed(IOptions<Tally> options) : TypedStateMachine
    {
        public string Query(Ask query) => $"{options.Value.Count}";
    }

    private sealed class Holder : TypedStateMachine
    {
        public Holder(object helper) => Helper = helper;

        public Table<int, int> Rows { get; } = new("rows");

        public object Helper { get; }
    }
}

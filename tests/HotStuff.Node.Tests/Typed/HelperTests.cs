using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using HotStuff.Cluster;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace HotStuff.Typed.Tests;

/// <summary>The objects that a state machine holds in its fields.</summary>
public sealed class HelperTests
{
    [Fact]
    public async Task The_manuals_rules_in_several_files_work()
    {
        var client = new TypedClient(new InMemoryClient(new SeveralFiles.Depot()));
        var source = Checkout.Read("tests/HotStuff.Node.Tests/Typed/Support/Depot.cs");

        await client.SendAsync(new SeveralFiles.Ship("tea"));

        Assert.Equal(RefusalKind.Refused, await client.SendAsync(new SeveralFiles.Ship("tea")).RefusalAsync());
        Assert.Contains(source[source.IndexOf("// Depot.cs", StringComparison.Ordinal)..], Checkout.Read("docs/build/services.md"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_state_machine_whose_only_table_is_in_a_helper_does_not_start() => Assert.StartsWith(
        "Composed: the table orders in Book.Orders cannot be used",
        Assert.Throws<InvalidOperationException>(() => new InMemoryClient(new Composed())).Message,
        StringComparison.Ordinal);

    [Fact]
    public void State_and_settings_in_helpers_prevent_the_start()
    {
        Fails("the table orders in Book.Orders cannot be used", new Book());
        Fails("Tally.Count can change", new Box(new Tally()));
        Fails("Tally.Count can change", ImmutableArray.Create((1, new Tally()), (2, new Tally())));
        Fails("Tally.Count can change", ImmutableSortedDictionary<int, Tally>.Empty.Add(1, new Tally()));
        Fails("Box.Content can change", new Box(new List<int>()));
        Fails("Holder.Helper can change", new List<int>());
        Fails("Tax takes IOptions<Tally>, which can differ between members", new Tax(Options.Create(new Tally())));

        static void Fails(string problem, object helper) => Assert.StartsWith(
            $"Holder: {problem}", Assert.Throws<InvalidOperationException>(() => new InMemoryClient(new Holder(helper))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_kind_of_mutable_collection_prevents_the_start()
    {
        using var cache = new MemoryCache(new MemoryCacheOptions());
        object[] collections =
        [
            new Collection<int>(), new ObservableCollection<int>(), new PriorityQueue<int, int>(), new Numbers(), cache,
            new System.Collections.Specialized.NameValueCollection(), new System.Text.Json.Nodes.JsonArray(),
            ImmutableArray.CreateBuilder<int>(), ImmutableList.CreateBuilder<int>(), ImmutableSortedDictionary.CreateBuilder<int, int>(),
        ];

        Assert.All(collections, collection => Assert.StartsWith(
            "Holder: Holder.Helper can change", ((IExplainedMachine)new Holder(collection)).WhyNotReplicated, StringComparison.Ordinal));
    }

    [Fact]
    public void Read_only_collections_comparers_metrics_and_delegates_are_accepted()
    {
        using var meter = new System.Diagnostics.Metrics.Meter("test");
        var calls = 0;
        Func<int> spy = () => ++calls;
        object helpers = (new Box(new List<int>().AsReadOnly()), new Box(ImmutableList.Create(1)), new Box(Comparer<int>.Default), new Box(meter.CreateCounter<int>("a")), new Box(spy));

        Assert.Null(((IExplainedMachine)new Holder(helpers)).WhyNotReplicated);
    }

    [Fact]
    public void Immutable_helpers_loggers_cycles_and_the_caches_of_other_packages_are_accepted()
    {
        IReadOnlyList<int> numbers = [1, 2];
        object helpers = (new Box("a"), numbers, numbers.ToFrozenSet(), default(ImmutableArray<Box>), NullLogger.Instance, Register.Mail, new Ring());

        // Akka's addresses and paths compute their text and hash code on first use.
        var holder = new Holder((helpers, Akka.Actor.ActorPath.Parse("akka://shop/user/a")));

        Assert.Null(((IExplainedMachine)holder).WhyNotReplicated);
    }

    [Fact]
    public async Task A_replica_whose_rules_take_settings_does_not_start()
    {
        var problem = await Assert.ThrowsAsync<SettingsException>(
            () => TestCluster.CreateAsync<Taxed>(new() { Replicas = 1, Configure = (_, host) => host.Services.AddOptions() }));

        Assert.Contains("Taxed takes IOptions<Tally>", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_timer_cannot_both_deny_and_admit_clients() => Assert.Contains(
        "has both [TimerOnly] and [ClientsMaySend]", Assert.Throws<InvalidOperationException>(() => new Undecided()).Message, StringComparison.Ordinal);

    [TimerOnly]
    [ClientsMaySend]
    private sealed record Expire : ICommand;

    private sealed class Undecided : TypedStateMachine
    {
        private readonly Table<int, int> _rows = new("rows");

        public void Apply(Expire expire) => _rows.Remove(0);
    }

    private sealed record Box(object Content);

    private sealed class Numbers : List<int>;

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

using System.Collections.Immutable;
using System.Text.Json;

namespace HotStuff.Typed.Tests;

/// <summary><see cref="TableIndex.Many"/> and filtered pages. <see cref="TableModelTests"/> compares both with a scan.</summary>
[Trait("Run", "long")]
public sealed class ManyKeysTests
{
    [Fact]
    public void A_capture_of_5000_serial_numbers_puts_only_its_207_events_into_the_feed()
    {
        var chain = new ClubChain(new Events());
        ImmutableArray<Event> events = [.. Enumerable.Range(0, 207).Select(id => new Event([.. SerialsOf(id)]))];

        chain.Send(new Capture(0, events));

        var rows = Assert.Single(chain.Machine.ChangesOf()).Rows!;
        Assert.Equal((207, 5_000), (rows.Count, chain.IndexEntries.Count));
        Assert.All(rows, row => Assert.Equal("events", row.Table));
        Assert.Equal("[31]", chain.Query(new Trace("s4999")));

        static IEnumerable<string> SerialsOf(int id) => Enumerable.Range(0, 5_000).Where(n => n % 207 == id).Select(n => $"s{n}");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public void A_new_version_indexes_old_rows_and_leaves_out_those_that_it_would_refuse(int format)
    {
        var chain = new ClubChain(new LaterEvents(), format);
        chain.Send(new Capture(0, [new(["a", "b", "a", null]), new(["b"]), new([]), new(), new(["a", new string('x', 1_100)])]));
        chain.Send(new Capture(5, [new(["a"], Numbered: int.MaxValue)]));

        chain.Enter(version: 2, format);
        chain.Run(Envelope.Tick);

        Assert.Equal(("[0]", "[0,1]", 3), (chain.Query(new Trace("a")), chain.Query(new Trace("b")), chain.IndexEntries.Count));
        var leftOut = chain.State.Inspector.Machine.Unmigrated(new(Limit: 10)).Items.Select(row => $"{row["failed"]} {row["key"]}");
        Assert.Equal(format < 4 ? [] : ["index serial 4", "index serial 5"], leftOut.Order(StringComparer.Ordinal));
        Assert.StartsWith("Refused DuplicateKey", chain.Send(new Capture(6, [new(["c", "b"])])), StringComparison.Ordinal);
        Assert.Equal("null", chain.Send(new Capture(1, [new(["c", "b"]), new(), new(), new(["d"]), new(["e"])])));
        Assert.Equal(("[1]", "[4]", 6), (chain.Query(new Trace("c")), chain.Query(new Trace("d")), chain.IndexEntries.Count));
    }

    [Fact]
    public void A_block_of_a_new_version_counts_the_entries_of_small_rows_and_no_client_can_delay_it()
    {
        var chain = new ClubChain(new LaterEvents());
        chain.Send(new Capture(0, [.. Enumerable.Repeat(new Event(Numbered: 400), 8)]));
        chain.Enter(version: 2);

        chain.Run(Envelope.Tick);
        Assert.Equal(2 * 400, chain.IndexEntries.Count);

        for (var block = 1; block <= 3; block++)
            chain.Send(new Capture(10 * block, [.. Enumerable.Repeat(new Event(Numbered: 400), 3)]));
        Assert.Equal("[0,1,2,3,4,5,6,7,10,11,12,20,21,22]", chain.Query(new Trace("399")));
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_row_at_the_limit_of_keys_can_be_set_and_removed_and_one_beyond_it_is_a_caller_error()
    {
        var chain = new ClubChain(new Events());

        Assert.Equal("null", chain.Send(new Capture(0, [new(Numbered: 50_000)])));
        Assert.Equal("true", chain.Send(new Retract(0)));
        Assert.Empty(chain.IndexEntries);
        Assert.Equal(
            "NotUnderstood a row of the table events has more than 50000 keys in the index serial",
            chain.Send(new Capture(0, [new(Numbered: 50_001)])));
        Assert.Contains("is too long", chain.Send(new Capture(0, [new(["a", new string('x', 1_100)])])), StringComparison.Ordinal);
    }

    [Fact]
    public void Entries_count_against_the_storage_quota()
    {
        var chain = new ClubChain(new Events(), quota: 100_000);
        Assert.Equal("null", chain.Send(new Capture(0, [new(Numbered: 700)])));

        Assert.StartsWith("Refused StorageQuotaExceeded", chain.Send(new Capture(1, [new(Numbered: 700)])), StringComparison.Ordinal);
        chain.Send(new Capture(0, [new(Numbered: 100)]));
        Assert.Equal("null", chain.Send(new Capture(1, [new(Numbered: 700)])));
    }

    [Fact]
    public void An_operator_sees_a_row_under_each_of_its_keys_and_the_contract_names_the_kind_of_index()
    {
        var chain = new ClubChain(new Events());
        chain.Send(new Capture(0, [new(["c", "a"]), new(["b", "c"])]));

        var items = chain.State.Inspector.Machine.Rows(new RowSelection("events") { Index = "serial" }, new Paging(10)).Items;

        Assert.Equal("a0 b1 c0 c1", string.Join(' ', items.Select(item => $"{item["indexKey"]}{item["key"]}")));
        Assert.Contains("1 index serial of events: many String", Contract.Of(new Events()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Filtered_pages_list_each_row_once_although_the_range_exceeds_the_budget(bool isDescending)
    {
        await using var chain = new InMemoryClient(new SmallEvents());
        var client = new TypedClient(chain);
        var steps = Enumerable.Range(0, 300).Select(id => id is < 20 or 150 or 299 ? "ship" : "pack").ToList();
        foreach (var (id, step) in steps.Index())
            await client.SendAsync(new Capture(id, [new([$"a{id:000}", $"b{id:000}"], step)]));

        var pages = await ListAsync(client, new ListStep("ship", Size: 8, isDescending));

        int[] expected = [.. Enumerable.Range(0, 20), 150, 299];
        Assert.Equal(isDescending ? expected.Reverse() : expected, pages.SelectMany(page => page.Items));
        Assert.Contains(pages, page => page is { Items: [], Next: not null });
    }

    [Fact]
    public async Task A_filtered_page_ends_at_its_size_limit()
    {
        await using var chain = new InMemoryClient(new Events());
        var client = new TypedClient(chain);
        for (var id = 0; id < 25; id++)
            await client.SendAsync(new Capture(id, [new(["a"], "ship", Document: JsonSerializer.SerializeToElement(new string('x', 200_000)))]));

        var pages = await ListAsync(client, new ListStep("ship", Size: 100, IsDescending: false));

        Assert.Equal([20, 5], pages.Select(page => page.Items.Length));
        Assert.Equal(Enumerable.Range(0, 25), pages.SelectMany(page => page.Items));
    }

    [Fact]
    public async Task A_row_keeps_the_numbers_and_the_order_of_a_JsonElement()
    {
        const string Json = """{"z":1.10,"a":[1e400,null,"Käse"]}""";
        await using var chain = new InMemoryClient(new RunTwice(() => new Events()));
        var client = new TypedClient(chain);

        await client.SendAsync(new Capture(0, [new(Document: JsonElement.Parse(Json))]));

        Assert.Equal(Json, (await client.QueryAsync(new GetEvent(0))).Document!.Value.GetRawText());
    }

    private static async Task<List<TablePage<int>>> ListAsync(TypedClient client, ListStep list)
    {
        List<TablePage<int>> pages = [await client.QueryAsync(list)];
        while (pages[^1].Next is { } next && pages.Count < 1_000)
            pages.Add(await client.QueryAsync(list with { Cursor = next }));
        return pages;
    }

    /// <summary>Besides its list, it has the serial numbers below <paramref name="Numbered"/>.</summary>
    private sealed record Event(IReadOnlyList<string?>? Serials = null, string Step = "", int Numbered = 0, JsonElement? Document = null);

    private sealed record Capture(int First, ImmutableArray<Event> Events) : ICommand;

    private sealed record Retract(int Id) : ICommand<bool>;

    private sealed record GetEvent(int Id) : IQuery<Event>;

    private sealed record Trace(string Serial) : IQuery<ImmutableArray<int>>;

    private sealed record ListStep(string Step, int Size, bool IsDescending, string? Cursor = null) : IQuery<TablePage<int>>;

    private class Events(bool unique = false, int since = 1) : EventsBy(TableIndex.Many(
        "serial", (Event e) => e.Numbered == 0 ? e.Serials : Enumerable.Range(0, e.Numbered).Select(string? (n) => $"{n}"), unique, since));

    private sealed class LaterEvents() : Events(unique: true, since: 2)
    {
        public override int LatestVersion => 2;

        internal override int StepBytes => 50_000;
    }

    private sealed class SmallEvents : Events
    {
        public override long MaxTableOperationsIn(int version) => 60;
    }

    private abstract class EventsBy(TableIndex<string, Event> serial) : TypedStateMachine
    {
        private readonly Table<int, Event> _events = new("events", serial);

        public void Apply(Capture capture)
        {
            foreach (var (offset, one) in capture.Events.Index())
                _events[capture.First + offset] = one;
        }

        public bool Apply(Retract retract) => _events.Remove(retract.Id);

        public Event Query(GetEvent get) => _events[get.Id];

        public ImmutableArray<int> Query(Trace trace) => [.. _events.By(serial).EqualTo(trace.Serial).Select(row => row.Key)];

        public TablePage<int> Query(ListStep list) => (list.IsDescending ? _events.By(serial).Descending() : _events.By(serial))
            .Filter((_, one) => one.Step == list.Step).ToPage(list.Size, list.Cursor, (id, _) => id);
    }
}

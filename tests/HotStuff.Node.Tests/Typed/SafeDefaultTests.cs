using System.Text.Json;
using HotStuff.Hosting;
using HotStuff.Typed.Tests.Recorded;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace HotStuff.Typed.Tests;

/// <summary>What rules get on a new chain although they set nothing.</summary>
public sealed class SafeDefaultTests
{
    private readonly InMemoryClient _chain = new(new Library());

    private TypedClient Library => new(_chain);

    [Fact]
    public async Task A_grant_with_a_scope_is_denied_by_rules_that_check_no_scopes()
    {
        var scoped = new TypedClient(_chain.As("alpha", scope: "notes/"));
        await new TypedClient(_chain.As("alpha")).SendAsync(new Recorded.Shelve(0, 1, 1));

        foreach (var call in (Func<Task>[])[
            () => scoped.SendAsync(new Recorded.Shelve(1, 1, 1)),
            () => scoped.ReadAsync(new ListBooks(1)),
            () => scoped.ReadWithNumberAsync(new ListBooks(1)),
            () => scoped.QueryAsync(new ListBooks(1))])
        {
            var failure = await Assert.ThrowsAsync<HotStuffClientException>(call);
            Assert.Equal(ClientFailure.Denied, failure.Reason);
            Assert.Contains("has the scope \"notes/\"", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Commands_constructors_migrations_and_queries_run_in_the_invariant_culture()
    {
        var chain = new Blocks(new Prices());

        var texts = Blocks.InGermany(() =>
        {
            chain.Send(nameof(Label), """{"amount":1.5}""");
            chain.Next().Version = 2;
            chain.Run(Envelope.Tick);
            return Blocks.TextOf(chain.Ask(Blocks.Query(new Ask())));
        });

        Assert.Equal("\"begin 2.5|1.5 command 1.5 migration 3.5|query 4.5\"", texts);
    }

    [Fact]
    public async Task A_second_Within_fails()
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => Library.ReadAsync(new InDistrict(1, 1)));

        Assert.Contains("Pass all parts to one call", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_has_a_budget_of_100000_table_operations()
    {
        await Library.SendAsync(new Walk(100_000));

        var refusal = await Assert.ThrowsAsync<RefusedException>(() => Library.SendAsync(new Walk(100_001)));

        Assert.Contains("more than 100000 table operations", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_page_of_large_rows_ends_early_and_the_largest_row_can_be_listed(bool byIndex)
    {
        await Library.SendAsync(new Recorded.Shelve(0, 9, 1_000_000));
        await Library.SendAsync(new Recorded.Shelve(9, 2, 8_000_000 - 2));
        var sizes = new List<int>();

        for (var cursor = ""; cursor is not null;)
        {
            var page = await Library.ReadAsync(new ListBooks(1000, byIndex, cursor));
            sizes.Add(page.Items.Length);
            cursor = page.Next;
        }

        Assert.Equal([4, 4, 1, 1, 1], sizes);
    }

    [Fact]
    public async Task A_row_that_no_page_could_hold_is_refused()
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => Library.SendAsync(new Recorded.Shelve(0, 1, 8_000_000 - 1)));

        Assert.EndsWith("a row of the table books has 8000001 bytes; allowed: 8000000", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_deepest_row_can_be_listed_and_returned_by_a_route_or_a_controller()
    {
        var json = new string('[', 63) + new string(']', 63);
        await Library.SendAsync(new Keep(JsonElement.Parse(json)));
        await using var host = new ServiceCollection().AddTypedClient().BuildServiceProvider();

        var page = await Library.ReadAsync(new ListDocuments());

        Assert.All(
            [
                host.GetRequiredService<IOptions<Microsoft.AspNetCore.Http.Json.JsonOptions>>().Value.SerializerOptions,
                host.GetRequiredService<IOptions<Microsoft.AspNetCore.Mvc.JsonOptions>>().Value.JsonSerializerOptions,
            ],
            web => Assert.Equal($$"""{"items":[{{json}}],"next":null}""", JsonSerializer.Serialize(page, web)));
    }

    public sealed record Label(decimal Amount) : ICommand
    {
        public string? Text { get; init; } = string.Join(' ', Amount);
    }

    private sealed class Prices : TypedStateMachine
    {
        private readonly Table<int, string> _texts = new("texts");

        public override int LatestVersion => 2;

        public void Apply(Label label) => _texts[1] = string.Join(' ', label.Text, "command", label.Amount);

        public string Query(Ask ask) => string.Join('|', _texts.Values.Append(string.Join(' ', "query", 4.5m)));

        protected override void Begin(int version) => _texts[0] = string.Join(' ', "begin", 2.5m);

        protected override IReadOnlyList<TableMigration> MigrationsTo(int version) =>
            [_texts.ForEachRow((key, text) => _texts[key] = string.Join(' ', text, "migration", 3.5m))];
    }
}

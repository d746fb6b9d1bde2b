using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Typed.Tests.Recorded;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class IncompleteRequestTests
{
    [Theory]
    [InlineData("""{"line":{"item":"tea"}}""", "$.line.cents is missing")]
    [InlineData("""{"line":{"cents":1}}""", "$.line.item is missing")]
    [InlineData("""{"pair":{"item2":1}}""", "$.pair.item1 is missing")]
    [InlineData("""{"pair":{"item1":null,"item2":1}}""", "$.pair.item1 must not be null")]
    [InlineData("""{"pair":{"item1":"a"}}""", "$.pair.item2 is missing")]
    [InlineData("""{"names":["a",null]}""", "$.names[1] must not be null")]
    [InlineData("""{"grid":[[],["a",null]]}""", "$.grid[1][1] must not be null")]
    [InlineData("""{"set":[null]}""", "$.set[0] must not be null")]
    [InlineData("""{"byName":{"a":null}}""", "$.byName['a'] must not be null")]
    [InlineData("""{"byName":{"a":{"note":"n"}}}""", "$.byName['a'].cents is missing")]
    [InlineData("""{"byNumber":{"1":null}}""", "$.byNumber['1'] must not be null")]
    [InlineData("""{"payment":{"$type":"card"}}""", "$.payment.number is missing")]
    [InlineData("""{"payment":{"$type":-0}}""", "$.payment.cents is missing")]
    [InlineData("""{"box":{"items":[]}}""", "$.box.value is missing")]
    [InlineData("""{"box":{"value":null,"items":[]}}""", "$.box.value must not be null")]
    [InlineData("""{"box":{"value":"a","items":[null]}}""", "$.box.items[0] must not be null")]
    [InlineData("""{"named":{}}""", "$.named.value is missing")]
    [InlineData("""{"entry":{"key":"a","value":null}}""", "$.entry.value must not be null")]
    [InlineData("""{"tags":[null]}""", "$.tags[0] must not be null")]
    public void An_incomplete_request_is_refused_with_its_path(string json, string problem)
    {
        var chain = new Blocks(new Orders());

        Assert.Equal(Envelope.Answer(AnswerKind.NotUnderstood, problem), chain.Send(nameof(Order), json)[1..]);
        Assert.Equal(
            Envelope.Answer(AnswerKind.NotUnderstood, problem.Replace("$", "$.order", StringComparison.Ordinal)),
            chain.Ask([(byte)RequestKind.Query, .. Machines.Call(nameof(Quote), $$"""{"order":{{json}}}""")]));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"line":null,"names":null,"notes":[null],"numbers":[null],"documents":[null,{"a":null},[null]]}""")]
    [InlineData("""{"byName":{"a":{"cents":1}},"loose":{"item1":null}}""")]
    [InlineData("""{"byName":{"a":{"cents":1,"note":null,"label":null}},"payment":{"$type":"card","number":"4"}}""")]
    [InlineData("""{"box":{"value":"a","items":[],"spare":null},"looseBox":{"items":[null]}}""")]
    [InlineData("""{"keyed":{"lines":[{"item1":1,"item2":null}],"notes":{"1":null}}}""")]
    public void What_the_types_allow_to_be_null_or_absent_is_accepted(string json) =>
        Assert.Equal(AnswerKind.Answer, (AnswerKind)new Blocks(new Orders()).Send(nameof(Order), json)[0]);

    [Fact]
    public void A_request_is_refused_if_it_is_too_deep_or_not_UTF8()
    {
        var chain = new Blocks(new Library());

        var deep = chain.Send(nameof(Keep), $$"""{"later":true,"document":{{new string('[', 64)}}{{new string(']', 64)}}}""");
        var latin = chain.Run(chain.CommandOf([.. Machines.Call(nameof(Keep), """{"later":true,"document":"K"""), 0xe4, .. "se\"}"u8]));

        Assert.Equal(Envelope.Answer(AnswerKind.NotUnderstood, "its JSON has more than 64 levels"), deep[1..]);
        Assert.Equal(Envelope.Answer(AnswerKind.NotUnderstood, "its text is not UTF-8"), latin[1..]);
    }

    [Fact]
    public void An_incomplete_command_of_format_4_keeps_its_response_and_its_timer_after_the_move()
    {
        var chain = new Blocks(new Orders(), format: 4);
        var command = chain.CommandOf(Machines.Call(nameof(Order), """{"names":[null],"isRepeated":true}"""));
        var response = chain.Run(command);

        chain.Next(1000).Format = Latest.Format;

        Assert.Equal(response, chain.Run(command));
        Assert.Equal("3", Blocks.TextOf(chain.Send(nameof(Order), "{}")));
    }

    public sealed record Order(
        Line? Line = null,
        (string Name, int Count)? Pair = null,
        (string? Name, int? Count)? Loose = null,
        ImmutableArray<string>? Names = null,
        ImmutableList<string?>? Notes = null,
        ImmutableList<int?>? Numbers = null,
        ImmutableList<JsonElement>? Documents = null,
        ImmutableList<string[]>? Grid = null,
        ImmutableSortedSet<string>? Set = null,
        ImmutableSortedDictionary<string, Price>? ByName = null,
        ImmutableSortedDictionary<int, string>? ByNumber = null,
        Payment? Payment = null,
        Wrapped<string>? Box = null,
        Wrapped<string?>? LooseBox = null,
        Named? Named = null,
        KeyValuePair<string, string>? Entry = null,
        TagList? Tags = null,
        Keyed<long>? Keyed = null,
        bool IsRepeated = false) : ICommand<int>;

    public sealed record Wrapped<T>(T Value, ImmutableArray<T> Items, T? Spare);

    public abstract record Valued<T>
    {
        public T Value { get; init; } = default!;
    }

    public sealed record Named : Valued<string>;

    public sealed class TagList : List<string>;

    public sealed record Keyed<TKey>(ImmutableArray<(TKey Id, string? Note)> Lines, ImmutableSortedDictionary<TKey, string?> Notes)
        where TKey : notnull;

    public sealed record Price
    {
        public long Cents { get; init; }

        public string? Note { get; init; }

        [AllowNull]
        public string Label { get; init; } = "";

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Discount { get; init; }
    }

    [JsonDerivedType(typeof(Card), "card")]
    [JsonDerivedType(typeof(Cash), 0)]
    public abstract record Payment;

    public sealed record Card : Payment
    {
        public string Number { get; init; } = "";
    }

    public sealed record Cash : Payment
    {
        public long Cents { get; init; }
    }

    public sealed record Quote(Order Order) : IQuery<int>;

    private sealed class Orders : TypedStateMachine
    {
        private readonly Table<int, bool> _orders = new("orders");

        public int Apply(Order order)
        {
            _orders[_orders.Count] = true;
            if (order.IsRepeated)
                Schedule(Now, order with { IsRepeated = false });
            return _orders.Count;
        }

        public int Query(Quote quote) => _orders.Count;
    }
}

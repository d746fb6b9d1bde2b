using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Typed.Tests;

/// <summary>Earlier releases read each row through its constructor, so any difference would fork a chain that is being upgraded.</summary>
[Trait("Run", "long")]
public sealed class BlankRecordTests
{
    private static readonly JsonRules[] AllRules = [new(1, FillsLists: false), new(1), new(2)];

    private static readonly string[] Members =
    [
        "\"id\":7", "\"id\":-1", "\"id\":null", "\"id\":\"7\"", "\"name\":\"tea\"", "\"name\":null", "\"note\":null", "\"size\":3",
        "\"day\":\"Monday\"", "\"tags\":[1]", "\"tags\":null", "\"later\":5", "\"inner\":{\"id\":1,\"name\":\"pot\"}", "\"inner\":{}",
        "\"$type\":\"leaf\"",
    ];

    private static readonly string[] Rows =
    [
        "null", "[]", "{}", "{\"id\":7,\"name\":\"tea\"} 1",
        .. Members.Select(one => $"{{{one}}}"),
        .. Members.Select(one => $"{{\"id\":7,\"name\":\"tea\",{one}}}"),
        .. Members.SelectMany(_ => Members.Take(6), (one, other) => $"{{{one},{other}}}"),
    ];

    [Fact]
    public void A_record_that_only_holds_its_parameters_starts_blank_and_is_read_as_through_its_constructor()
    {
        Assert.True(StartsBlank<Plain>() && StartsBlank<Optional>() && StartsBlank<Leaf>());
        ReadsAlike<Plain>();
        ReadsAlike<Optional>();
        ReadsAlike<Root>();
    }

    [Fact]
    public void A_constructor_that_does_more_than_assign_its_parameters_still_runs()
    {
        ReadsAlike<Checked>();
        ReadsAlike<Initialized>();
        ReadsAlike<WithField>();
        ReadsAlike<WithoutSetter>();
        ReadsAlike<System.Orders.Ticket>();
    }

    private static bool StartsBlank<T>() => TypedJson.ForReadingIn(new(1)).GetTypeInfo<T>().CreateObject is not null;

    private static void ReadsAlike<T>()
    {
        var accepted = 0;
        foreach (var (rules, row) in AllRules.SelectMany(_ => Rows, (rules, row) => (rules, Encoding.UTF8.GetBytes(row))))
        {
            var expected = OutcomeOf(() => JsonSerializer.Deserialize<T>(row, TypedJson.In(rules)));
            Assert.Equal(expected, OutcomeOf(() => RowJson<T>.In(rules).Read(row)));
            accepted += expected.Contains('{', StringComparison.Ordinal) && expected.EndsWith('}') ? 1 : 0;
        }

        Assert.NotEqual(0, accepted);
    }

    private static string OutcomeOf(Func<object?> read)
    {
        try
        {
            return read() is var row && row is Optional { Tags.IsDefault: false } listed ? $"{listed.Tags.Length} {row}" : $"{row}";
        }
        catch (Exception exception) when (exception is JsonException or ArgumentException or NotSupportedException)
        {
            return $"{exception.GetType().Name}: {exception.Message}";
        }
    }

    internal sealed record Plain(long Id, string Name);

    internal sealed record Optional(
        long Id,
        string Name = "none",
        string? Note = "empty",
        decimal Size = 1.50m,
        DayOfWeek? Day = DayOfWeek.Friday,
        ImmutableArray<int> Tags = default,
        Plain? Inner = null,
        [property: Since(2)] int Later = 4);

    [JsonDerivedType(typeof(Leaf), "leaf")]
    internal abstract record Root(long Id);

    internal sealed record Leaf(long Id, string? Name) : Root(Id);

    internal sealed record Checked(long Id)
    {
        public long Id { get; init; } = Id >= 0 ? Id : throw new ArgumentException("negative");
    }

    internal sealed record Initialized(long Id)
    {
        public int Size { get; init; } = 9;
    }

    internal sealed record WithField(long Id)
    {
        private readonly int _factor = 3;

        public long Total => _factor * Id;
    }

    internal sealed record WithoutSetter(long Id)
    {
        public long Id { get; } = Id;
    }
}

using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Client;
using HotStuff.TestKit;
using HotStuff.Typed;
using Microsoft.AspNetCore.WebUtilities;

namespace HotStuff.PrivateValues.Tests;

/// <summary>Sharing stores exactly what it was given, or fails.</summary>
[Trait("Run", "long")]
public sealed class SharedContentTests : IAsyncLifetime
{
    private const string Secret = "top-secret";

    private static readonly Line Tea = new(Secret, 1250);
    private static readonly Dictionary<string, Line> Many = Enumerable.Range(0, 200).ToDictionary(i => $"item {i}", i => new Line("tea", i));

    private static readonly Dictionary<string, (Func<PrivateValueClient, Task> Share, string Reason)> Lossy = new()
    {
        ["private setter"] = (Share(Entity.Of(1250)), "Entity.Cents would be lost"),
        ["private setter that is still zero"] = (Share(new Entity()), "Entity.Cents would be lost"),
        ["get-only collection"] = (Share(new Basket { Lines = { Tea } }), "Basket.Lines would be lost"),
        ["lossy element of a query"] = (Share(Enumerable.Range(0, 1).Select(_ => Entity.Of(1))), "Entity.Cents would be lost"),
        ["lossy class as object"] = (Share<object>(Entity.Of(1250)), "Entity.Cents would be lost"),
        ["union"] = (Share(new Box<Either>(Tea)), "at Box<Either>.Content, Either is a union"),
        ["property of type object"] = (Share(new Box<object[]>([Tea])), "at Box<Object[]>.Content, a property of type object"),
        ["stack"] = (Share(new Box<Stack<int>>(new([1, 2]))), "Content, Stack<Int32> is read back in reverse"),
        ["subclass"] = (Share(new Box<Line>(new Discounted(Secret, 1, 10))), "Box<Line>.Content cannot be written"),
        ["null under a secret key"] = (Share(new Dictionary<string, Line> { [Secret] = new(null!, 1) }), ".Item cannot be written"),
        ["undefined value of an enum"] = (Share(new Box<DayOfWeek>((DayOfWeek)1250)), ".Content cannot be written"),
        ["type without JSON"] = (Share(new Box<int[,]>(new int[1, 1])), "cannot be written"),
        ["comparer"] = (Share(new Box<IDictionary<string, int>>(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase))), ".Content would lose its comparer"),
        ["constructor that changes"] = (Share(new Doubled(1250)), "Doubled.Cents would be read back with another value"),
        ["change in an unordered collection"] = (Share(ImmutableHashSet.Create(new Doubled(1250))), "[].Cents would be read back with another value"),
        ["constructor that throws"] = (Share(new Box<Short>(new Short("") with { Text = Secret })), "Box<Short>.Content cannot be read back"),
        ["converter that changes"] = (Share(new Box<Rounded>(new Rounded(1250))), "at \"content\", would be read back with another value"),
        ["converter under a secret key"] = (Share(new Dictionary<string, Rounded> { [Secret] = new(1250) }), "would be read back with another value"),
        ["invalid text"] = (Share(new Line(Secret + "\ud800", 1)), "Line.Item has half of a surrogate pair"),
    };

    private static readonly Dictionary<string, Func<PrivateValueClient, Task>> Faithful = new()
    {
        ["number"] = Reopens(1250),
        ["tuple"] = Reopens((Secret, 1250)),
        ["class with setters"] = Reopens(new Form { Cents = 1250, Lines = [Tea] }),
        ["anonymous type"] = Reopens(new { Cents = 1250, Lines = new[] { new { Item = Secret } } }),
        ["named subclass"] = Reopens<Payment>(new Cash(1250)),
        ["times"] = Reopens(new Box<DateTime[]>([DateTime.UnixEpoch, DateTime.UnixEpoch.ToLocalTime(), new(2030, 1, 1, 0, 0, 0, DateTimeKind.Unspecified)])),
        ["immutable dictionary"] = Reopens(Many.ToImmutableDictionary()),
        ["concurrent dictionary"] = Reopens(new ConcurrentDictionary<string, Line>(1, Many.Reverse(), null)),
        ["dictionary behind an interface"] = Reopens(new Box<IReadOnlyDictionary<string, Line>>(Many.ToImmutableSortedDictionary())),
        ["set of objects"] = Reopens(Enumerable.Range(0, 50).Select(i => new Form { Cents = i }).ToImmutableHashSet()),
        ["sorted by culture"] = Reopens(new SortedDictionary<string, Line>(Many)),
        ["versions and converters"] = Reopens(new Versioned(Money.Of(1250), DayOfWeek.Friday, Note: Secret)),
        ["query"] = Reopens(Many.Values.Where(line => line.Cents > 5)),
    };

    private readonly Keeper _keeper = new();
    private InMemoryClient _chain = null!;
    private PrivateValueClient _sender = null!;

    [JsonDerivedType(typeof(Cash), "cash")]
    public abstract record Payment;

    public static TheoryData<string> LossyCases => [.. Lossy.Keys];

    public static TheoryData<string> FaithfulCases => [.. Faithful.Keys];

    public async Task InitializeAsync()
    {
        _chain = new InMemoryClient(_keeper);
        _sender = await new TestPrivateValues().StartAsync(_chain.As("alpha"));
    }

    public async Task DisposeAsync() => await _chain.DisposeAsync();

    [Theory]
    [MemberData(nameof(LossyCases))]
    public async Task A_value_that_would_not_be_read_back_the_same_is_refused_with_its_member_and_without_its_content(string name)
    {
        var refusal = await RefusedAsync(() => Lossy[name].Share(_sender));

        Assert.Contains(Lossy[name].Reason, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotMatch($"{Secret}|1250", refusal.Message);
        Assert.Null(refusal.InnerException);
    }

    [Theory]
    [MemberData(nameof(FaithfulCases))]
    public Task A_value_that_is_read_back_the_same_is_shared_even_if_no_row_may_have_its_type(string name) => Faithful[name](_sender);

    [Fact]
    public async Task An_object_is_checked_and_stored_by_its_class()
    {
        Assert.Equal(Tea, await _sender.OpenJsonAsync<Line>(await _sender.ShareJsonAsync<object>(Tea, [])));
        Assert.Equal(Tea, await _sender.OpenJsonAsync<Line>(await _sender.ShareJsonAsync<object>(new { Tea.Item, Tea.Cents }, [])));
        Assert.Equal(new Cash(7), await _sender.OpenJsonAsync<Payment>(await _sender.ShareJsonAsync<object>(new Cash(7), [])));
        Assert.Equal(new Cheque(7), await _sender.OpenJsonAsync<IPaper>(await _sender.ShareJsonAsync<object>(new Cheque(7), [])));
    }

    [Fact]
    public async Task A_stream_that_was_not_rewound_is_refused_and_an_empty_one_is_not()
    {
        using var document = new MemoryStream();
        Assert.Equal(0, (await _sender.ShareAsync(document, [])).Length);
        document.Write("the signed contract"u8);

        Assert.Contains("rewind it", (await RefusedAsync(() => _sender.ShareAsync(document, []))).Message, StringComparison.Ordinal);

        document.Position = 4;
        Assert.Equal("signed contract", await TextOfAsync(await _sender.ShareAsync(document, [])));
    }

    [Fact]
    public async Task The_rest_of_a_buffered_request_body_is_shared_although_its_position_is_its_length()
    {
        await using var body = new FileBufferingReadStream(new MemoryStream("the signed contract"u8.ToArray()), memoryThreshold: 1024);
        await body.ReadExactlyAsync(new byte[4]);
        Assert.Equal(body.Length, body.Position);

        Assert.Equal("signed contract", await TextOfAsync(await _sender.ShareAsync(body, [])));
    }

    private static Func<PrivateValueClient, Task> Share<T>(T value) => sender => sender.ShareJsonAsync(value, []);

    private static Func<PrivateValueClient, Task> Reopens<T>(T value) => async sender =>
        Assert.Equivalent(value, await sender.OpenJsonAsync<T>(await sender.ShareJsonAsync(value, [])), strict: true);

    private async Task<RefusedException> RefusedAsync(Func<Task> share)
    {
        var before = StateDigest();
        var refusal = await Assert.ThrowsAsync<RefusedException>(share);
        Assert.True(refusal.Is(PrivateValueProblem.ValueInvalid), refusal.Message);
        Assert.Equal(before, StateDigest());
        return refusal;

        object StateDigest() => ((StateMachine.IStateMachine)_keeper).Digest();
    }

    private async Task<string> TextOfAsync(PrivateValue value)
    {
        using var reader = new StreamReader(await _sender.OpenAsync(value));
        return await reader.ReadToEndAsync();
    }

    [JsonDerivedType(typeof(Cheque), "cheque")]
    public interface IPaper;

    public record Line(string Item, long Cents);

    public sealed record Discounted(string Item, long Cents, int Percent) : Line(Item, Cents);

    // A DateTime makes the check read these two back.
    public sealed record Cash(long Cents, DateTime At = default) : Payment;

    public sealed record Cheque(long Cents, DateTime At = default) : IPaper;

    public union Either(Line, Cash);

    public sealed record Box<T>(T Content);

    public sealed record Doubled(long Cents)
    {
        public long Cents { get; } = 2 * Cents;
    }

    public sealed record Short(string Text)
    {
        public string Text { get; init; } = Text.Length < 5 ? Text : throw new ArgumentOutOfRangeException(nameof(Text), Text, "too long");
    }

    [JsonConverter(typeof(RoundingConverter))]
    public sealed record Rounded(long Cents);

    public sealed record Versioned(
        [property: JsonConverter(typeof(MoneyConverter))] Money Price,
        [property: JsonConverter(typeof(JsonStringEnumConverter))] DayOfWeek Day,
        [Since(7)] string Note);

    public sealed class Entity
    {
        public long Cents { get; private set; }

        public static Entity Of(long cents) => new() { Cents = cents };
    }

    public sealed class Basket
    {
        public IList<Line> Lines { get; } = [];
    }

    public sealed class Form
    {
        public long Cents { get; set; }

        public IList<Line> Lines { get; set; } = [];
    }

    public sealed class Money
    {
        private Money(long cents) => Cents = cents;

        public long Cents { get; }

        public static Money Of(long cents) => new(cents);
    }

    private sealed class MoneyConverter : JsonConverter<Money>
    {
        public override Money Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Money.Of(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Money value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Cents);
    }

    private sealed class RoundingConverter : JsonConverter<Rounded>
    {
        public override Rounded Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt64() / 100 * 100);

        public override void Write(Utf8JsonWriter writer, Rounded value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Cents);
    }

    private sealed class Keeper : TypedStateMachine
    {
        private readonly PrivateValueTable _values = new();
    }
}

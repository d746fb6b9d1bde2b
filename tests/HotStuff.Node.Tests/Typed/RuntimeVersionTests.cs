using System.Collections;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Typed.Tests;

/// <summary>JSON that .NET 11 reads or writes unlike .NET 10. The formats that have run on .NET 10 keep its results.</summary>
[Trait("Run", "long")]
public sealed class RuntimeVersionTests
{
    internal const string Long = "2.9802322387695312E-08";
    internal const string Short = "2.980232238769531E-08";

    [Theory]
    [InlineData("2027-03-01T24:00:00Z")]
    [InlineData("2027-03-01T24:00:00+01:00")]
    [InlineData("2027-03-01T24:00-01:00")]
    [InlineData(@"2027-03-01T2\u0034:00:00+01:00")]
    public void A_time_with_the_hour_24_is_not_understood(string time)
    {
        AssertEchoes("time", $"\"{time}\"", expected: null);
        AssertEchoes("byTime", $"{{\"{time}\":1}}", expected: null);
    }

    [Fact]
    public void The_other_parts_of_a_time_may_be_24() =>
        AssertEchoes("time", "\"2024-03-24T23:24:24.24+01:24\"", "\"2024-03-24T23:24:24.24+01:24\"");

    [Theory]
    [InlineData("+1.2", 0, null)]
    [InlineData("-0.2", 0, null)]
    [InlineData(@"1.2\u0000", 0, null)]
    [InlineData("1.2", 256, null)]
    [InlineData(@"1\u002E2", 251, null)]
    [InlineData("1.2", 255, "1.2")]
    [InlineData("1.+2. 3.4", 0, "1.2.3.4")]
    public void A_version_begins_and_ends_with_a_digit_and_has_at_most_258_bytes(string text, int zeros, string? read)
    {
        text = new string('0', zeros) + text;

        AssertEchoes("version", $"\"{text}\"", read is null ? null : $"\"{read}\"");
        AssertEchoes("byVersion", $"{{\"{text}\":1}}", read is null ? null : $"{{\"{read}\":1}}");
    }

    [Theory]
    [InlineData(5)]
    [InlineData(Latest.Format)]
    public void From_format_5_two_powers_of_two_are_stored_and_returned_exactly(int format) => AssertEchoes("number", Long, Long, [format]);

    [Theory]
    [InlineData(typeof(double?), "#")]
    [InlineData(typeof(ImmutableArray<double?>), "[#,null,1,-#]")]
    [InlineData(typeof(Dictionary<double, double>), """{"#":#,"1":#}""")]
    [InlineData(typeof(ImmutableSortedDictionary<string, double>), """{"@":#}""")]
    [InlineData(typeof((string, double, JsonElement)?), """{"item1":"@","item2":#,"item3":[@,{"item2":@}]}""")]
    [InlineData(typeof(Quoted), """{"values":["#","NaN"]}""")]
    [InlineData(typeof(Reading[]), """[{"$type":"label","value":"@"},{"$type":2,"value":#}]""")]
    [InlineData(typeof(Series), """{"$type":"daily","$values":[#]}""")]
    public void Every_double_loses_that_digit_and_no_other_value_does(Type type, string pattern)
    {
        var contract = TypedJson.In(1).GetTypeInfo(type);
        var value = JsonSerializer.Deserialize(With(Long), contract);

        foreach (var text in (JsonText[])[JsonText.Escaped, JsonText.Utf8WithPinnedDoubles])
            Assert.Equal($"head{With(Short)}", Encoding.UTF8.GetString(TypedJson.Write(value, contract, text, head: "head"u8)));

        string With(string number) => pattern.Replace("#", number, StringComparison.Ordinal).Replace("@", Long, StringComparison.Ordinal);
    }

    [Fact]
    public void A_collection_that_is_also_a_read_only_set_is_read() => AssertEchoes("tags", "[2,1]", "[2,1]");

    /// <summary>Expects a member's JSON in the response and in the row; null for a command that is not understood.</summary>
    internal static void AssertEchoes(string member, string json, string? expected, IEnumerable<int>? formats = null)
    {
        var command = Machines.Command(1, nameof(Put), $"{{\"{member}\":{json}}}");
        string[] rows = expected is null ? [] : [$"{{\"{member}\":{expected}}}"];
        foreach (var format in formats ?? Enumerable.Range(1, Latest.Format))
        {
            var machine = new Echo();

            Assert.Equal(rows.FirstOrDefault("NotUnderstood"), Envelope.DescribeAnswer(command, machine.Run(command, format: format)));
            Assert.Equal(rows, machine.EntriesOf().Where(one => one.Key is [(byte)'t', 0, ..]).Select(one => Encoding.UTF8.GetString(one.Value)));
        }
    }

    internal sealed record Put(
        DateTimeOffset? Time, Dictionary<DateTimeOffset, int>? ByTime, Version? Version, Dictionary<Version, int>? ByVersion, Tags? Tags,
        double? Number) : ICommand<Put>;

    internal sealed class Echo : TypedStateMachine
    {
        private readonly Table<int, Put> _rows = new("t");

        public Put Apply(Put put) => _rows[1] = put;
    }

    [JsonNumberHandling(JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.WriteAsString)]
    private sealed record Quoted(double[] Values);

    [JsonDerivedType(typeof(Label), "label")]
    [JsonDerivedType(typeof(Level), 2)]
    private abstract record Reading;

    private sealed record Label(string Value) : Reading;

    private sealed record Level(double Value) : Reading;

    [JsonDerivedType(typeof(Daily), "daily")]
    private class Series : List<double>;

    private sealed class Daily : Series;

    internal sealed class Tags : ICollection<int>, IReadOnlySet<int>
    {
        private readonly HashSet<int> _items = [];

        public int Count => _items.Count;

        public bool IsReadOnly => false;

        public void Add(int item) => _items.Add(item);

        public void Clear() => _items.Clear();

        public bool Contains(int item) => _items.Contains(item);

        public void CopyTo(int[] array, int arrayIndex) => _items.CopyTo(array, arrayIndex);

        public bool Remove(int item) => _items.Remove(item);

        public bool IsProperSubsetOf(IEnumerable<int> other) => _items.IsProperSubsetOf(other);

        public bool IsProperSupersetOf(IEnumerable<int> other) => _items.IsProperSupersetOf(other);

        public bool IsSubsetOf(IEnumerable<int> other) => _items.IsSubsetOf(other);

        public bool IsSupersetOf(IEnumerable<int> other) => _items.IsSupersetOf(other);

        public bool Overlaps(IEnumerable<int> other) => _items.Overlaps(other);

        public bool SetEquals(IEnumerable<int> other) => _items.SetEquals(other);

        public IEnumerator<int> GetEnumerator() => _items.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}

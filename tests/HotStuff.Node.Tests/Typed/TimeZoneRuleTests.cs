namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class TimeZoneRuleTests
{
    [Theory]
    [InlineData("DateTimeOffset.Parse(text, culture)")]
    [InlineData("DateTimeOffset.TryParse(text, culture, DateTimeStyles.AdjustToUniversal, out _)")]
    [InlineData("DateTimeOffset.Parse(text, culture, (DateTimeStyles)text.Length)")]
    [InlineData("DateTimeOffset.ParseExact(text, \"O\", culture)")]
    [InlineData("DateTimeOffset.TryParseExact(text, \"yyyy-MM-dd\", culture, DateTimeStyles.None, out _)")]
    [InlineData("DateTime.Parse(text, culture)")]
    [InlineData("DateTime.Parse(text, culture, DateTimeStyles.RoundtripKind)")]
    [InlineData("DateTime.Parse(text, culture, DateTimeStyles.AssumeLocal | DateTimeStyles.AdjustToUniversal)")]
    [InlineData("DateTime.ParseExact(text, \"yyyy-MM-dd\", culture, DateTimeStyles.AssumeUniversal)")]
    [InlineData("DateTime.ParseExact(text, \"yyyy-MM-ddK\", culture)")]
    [InlineData("Convert.ToDateTime(text, culture)")]
    [InlineData("System.Xml.XmlConvert.ToDateTimeOffset(text)")]
    [InlineData("(DateTimeOffset?)new System.Xml.Linq.XElement(\"a\")")]
    [InlineData("JsonElement.Parse(text).GetDateTimeOffset()")]
    [InlineData("System.Text.Json.Nodes.JsonNode.Parse(text).GetValue<DateTimeOffset>()")]
    [InlineData("JsonSerializer.Deserialize<DateTimeOffset?>(text)")]
    [InlineData("Now.DateTime.ToString(\"HH:mmzzz\", culture)")]
    [InlineData("FormattableString.Invariant($\"{Now.DateTime:U}\")")]
    [InlineData("Now.DateTime.ToFileTime()")]
    [InlineData("DateTimeOffset.FromFileTime(1)")]
    [InlineData("Now.DateTime.IsDaylightSavingTime()")]
    [InlineData("new DateTime(1, DateTimeKind.Local)")]
    public async Task A_call_that_uses_the_time_zone_fails_the_build(string call) => Assert.Equal("HS0004", await FindAsync(call));

    [Theory]
    [InlineData("DateTimeOffset.Parse(text, culture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowWhiteSpaces)")]
    [InlineData("DateTimeOffset.ParseExact(text, \"yyyy-MM-dd\", culture, DateTimeStyles.AssumeUniversal)")]
    [InlineData("DateTimeOffset.ParseExact(text, \"yyyy-MM-dd HH:mmzzz\", culture)")]
    [InlineData("DateTime.Parse(text, culture, DateTimeStyles.AdjustToUniversal)")]
    [InlineData("DateTime.ParseExact(text.AsSpan(), \"yyyy-MM-dd\", culture)")]
    [InlineData("(DateOnly.ParseExact(text, \"O\", culture), Now.ToString(\"HH:mmzzz\", culture), Now.ToFileTime())")]
    [InlineData("(JsonSerializer.Deserialize<List<Order>>(text), JsonSerializer.Serialize(Now))")]
    public async Task A_call_that_is_the_same_in_every_time_zone_builds(string call) => Assert.Equal("", await FindAsync(call));

    private static Task<string> FindAsync(string call) => AnalyzerTests.FindAsync($$"""
        using System.Text.Json;
        record Order(string Name, Line[] Lines);
        record Line(DateTimeOffset? Due);
        class Machine : TypedStateMachine { object Run(string text, CultureInfo culture) => {{call}}; }
        """);
}

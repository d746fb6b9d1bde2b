using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldVersionTests
{
    /// <summary>These bytes are in every user's state. A change here splits chains during an upgrade of the library.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_bytes_of_formats_1_and_2_are_stable(int format)
    {
        var shop = new Old.Shop();
        byte[][] commands =
        [
            Envelope.Command(
                RequestKind.NamedCommand, new byte[16], Start, Envelope.Call(new Old.Stock("tée", 2, Note: "<ü>"), TypedJson.Latest, format == 2 ? JsonText.Utf8 : JsonText.Escaped)),
            Command(1, "Hold", """{"item":"tée","seconds":5}"""),
            Command(2, "Stock", """{"item":"","count":1001}"""),
            Command(3, "Stock", """{"item":"","count":13}"""),
            Command(3, "Stock", "{}"),
            Command(4, "Stock", "{}"),
            Command(5, "Stock", "{}", deadline: Start - 1),
            Command(6, "Stock", "{}", deadline: 0),
            [(byte)RequestKind.Query, .. Call("Look", """{"item":"jam"}""")],
            Envelope.Tick,
        ];
        var lines = commands.Select(command => $"{Text(command)} -> {Text(shop.Run(command, format: format))}").ToList();
        lines.AddRange(shop.EntriesOf().Select(entry => $"{Text(entry.Key)} = {Text(entry.Value)}"));
        var keys = new OneTable<(int, bool, DateOnly, DateTimeOffset, Problem), (decimal, double, TimeSpan, byte[])>(rows =>
            rows[(-2, true, new DateOnly(2030, 1, 2), DateTimeOffset.UnixEpoch, Problem.SoldOut)] = (1.50m, 0.1, TimeSpan.FromHours(1), [1]));
        keys.Run(Command(1, "Do", "{}"), grant: Grant("ann", authority: 7), format: format);
        lines.AddRange(keys.EntriesOf().Where(entry => format == 2 || entry.Key[0] != 0).Select(entry => $"{Text(entry.Key)} = {Text(entry.Value)}"));

        Assert.Equal(Checkout.Read($"tests/HotStuff.Node.Tests/Typed/OldChains/format-{format}.txt").Split('\n', StringSplitOptions.RemoveEmptyEntries), lines);

        static string Text(byte[] bytes) => string.Concat(bytes.Select(one => one is > 32 and < 127 ? $"{(char)one}" : $"%{one:x2}"));
    }
}

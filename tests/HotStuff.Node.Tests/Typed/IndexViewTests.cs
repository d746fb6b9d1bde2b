namespace HotStuff.Typed.Tests;

/// <summary><c>inspect rows --index</c>.</summary>
public sealed class IndexViewTests
{
    [Theory]
    [InlineData(null, null, false, "a2 b1 b4 bb3")]
    [InlineData("b", null, false, "b1 b4")]
    [InlineData(null, "b", true, "bb3 b4 b1")]
    [InlineData("x", null, false, "")]
    public async Task An_index_selects_and_orders_rows_across_pages(string? key, string? from, bool isDescending, string expected)
    {
        var machine = new Parts();
        var client = new TypedClient(new InMemoryClient(machine) { Version = 1 });
        foreach (var serial in (string[])["b", "a", "bb", "b"])
            await client.SendAsync(new AddPart(serial));
        var rows = new RowSelection("parts") { Index = "serial", Key = key, From = from, IsDescending = isDescending };

        var first = MachineViews.Of(machine).Rows(rows, new Paging(1));
        var items = first.Items.Concat(MachineViews.Of(machine).Rows(rows, new Paging(10, first.Next)).Items).ToList();

        Assert.Equal(expected, string.Join(' ', items.Select(item => $"{item["indexKey"]}{item["key"]}")));
        Assert.All(items, item => Assert.Equal((string?)item["indexKey"], (string?)item["row"]!["serial"]));
    }

    [Theory]
    [InlineData("colour", "the index is 'colour'; allowed in the table parts: serial, length")]
    [InlineData("length", "the index length is incomplete until version 2 is active")]
    public void An_unknown_or_incomplete_index_is_reported(string index, string message) => Assert.Equal(
        message,
        Assert.Throws<InspectionException>(() => MachineViews.Of(new Parts()).Rows(new("parts") { Index = index }, new Paging(1))).Message);

    public sealed record AddPart(string Serial) : ICommand<int>;

    public sealed class Parts : TypedStateMachine
    {
        private static readonly TableIndex<string, AddPart> BySerial = new("serial", part => part.Serial);
        private static readonly TableIndex<int, AddPart> ByLength = new("length", part => part.Serial.Length, since: 2);
        private readonly Table<int, AddPart> _parts = new("parts", BySerial, ByLength);

        public override int LatestVersion => 2;

        public int Apply(AddPart part)
        {
            _parts[_parts.Count + 1] = part;
            return _parts.Count;
        }
    }
}

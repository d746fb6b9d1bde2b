using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using HotStuff.Cluster;
using HotStuff.Operator;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class RowHistoryTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public void The_feed_is_searched_across_slices_and_shows_changes_that_may_have_written_the_row(int format)
    {
        var chain = new ClubChain(new Shelves(), format);
        foreach (var shelve in new Shelve[] { new(1, 3, 1), new(7, 1, 900_000), new(7, 1, 900_000), new(7, 2, 600_000), new(2, 1, 0), new(2, 1, 300_000) })
            chain.Send(shelve);
        var request = new ViewRequest(InspectedView.History, Limit: 2) { Rows = new("shelves") { Key = "2" } };

        Assert.Equal(["6 "], NextPage());
        var rest = NextPage().ToList();
        rest.AddRange(request.Cursor is null ? [] : NextPage());

        // Before format 5, the feed lacks the rows of a large change.
        string[] unknown = format < 5 ? ["4 "] : [];
        Assert.Equal(["""5 [{"table":"shelves","key":2,"row":null}]""", .. unknown, """1 [{"table":"shelves","key":2,"row":"a"}]"""], rest);
        Assert.Null(request.Cursor);

        IEnumerable<string> NextPage()
        {
            var page = request.List(chain.State.Inspector, store: null!);
            request = request with { Cursor = page.Next };
            return page.Items.Select(change => $"{change["number"]} {change["rows"]?.ToJsonString()}");
        }
    }

    [Fact]
    public void The_text_summarizes_a_batch_and_keeps_its_user_and_the_row()
    {
        var (batch, row) = (string.Join(',', Enumerable.Range(0, 500)), new string('r', 200));
        var json = $$"""{"items":[{"command":{"users":[{{batch}}],"user":"ann"},"response":[{{batch}}],"rows":["{{row}}"]}]}""";

        var result = InspectPalette.ResultOf(new ViewRequest(InspectedView.History, Limit: 1), JsonNode.Parse(json)!);

        Assert.Equal($$"""{"users":[... 500 items],"user":"ann"}  [... 500 items]  ["{{row}}"]""", ResultText.Lines(result).ElementAt(1));
        Assert.Equal(json, result.Data.ToJsonString());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(Latest.Format)]
    public void An_execution_shows_the_writes_that_the_feed_lacks(int format)
    {
        var (chain, history) = (new ClubChain(new MigratingClub(), format), new List<JsonObject>());
        chain.State.Inspector.WatchHistory(new("fellows") { Key = "2" }, history.Add);

        chain.Send(new Enroll(0, 25));
        chain.Send(new RaiseFee(3));
        chain.Enter(version: 2, format);
        for (var block = 0; block < 12; block++)
            chain.Run(Envelope.Tick);
        chain.Send(new Expel(2));

        Assert.Equal(
            ["Enroll 1", "version-start 100", "Expel "],
            history.Select(change => $"{change["name"]} {change["rows"]!.AsArray().Single()!["row"]?["fee"]}"));
    }

    [Theory]
    [InlineData("""{"owner":"é","size":"Large","line":"x"}""", 1)]
    [InlineData("""{"line":"x","cents":5,"size":"Large","owner":"\u00e9"}""", 1)]
    [InlineData("""{"owner":"é"}""", 2)]
    [InlineData("\"é\"", 2)]
    [InlineData("\"q\"", 1)]
    [InlineData("{no JSON}", 0)]
    [InlineData("""{"owner":"é","line":"x"}""", null)]
    [InlineData("""{"onwer":"é"}""", null)]
    public async Task A_key_can_be_pasted_from_the_JSON_of_a_row(string key, int? count)
    {
        var machine = new OneTable<Seat, int>(rows =>
            rows[new("é", Old.Size.Large, 'x')] = rows[new("é", Old.Size.Small, 'x')] = rows[new("\"q\"", Old.Size.Small, 'x')] = 1);
        await machine.Connect().SendAsync(new Do());
        var (views, selection, paging) = (MachineViews.Of(machine), new RowSelection("rows") { Key = key }, new Paging(10));

        if (count is null)
        {
            Assert.True(Assert.Throws<InspectionException>(() => views.Rows(selection, paging)).IsUsage);
            return;
        }

        Assert.Equal(count, views.Rows(selection, paging).Items.Count());
        Assert.Equal(count, views.History(selection, paging).Items.Sum(change => change["rows"]!.AsArray().Count));
    }

    private sealed record Seat(string Owner, Old.Size Size, [property: JsonPropertyName("line")] char Row);
}

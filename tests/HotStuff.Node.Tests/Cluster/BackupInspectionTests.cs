using System.Text.Json.Nodes;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[Collection(nameof(RecordedChain))]
[Trait("Run", "long")]
public sealed class BackupInspectionTests(RecordedChain chain)
{
    [Theory]
    [InlineData("young", 1)]
    [InlineData("full", 13)]
    [InlineData("paged", 13)]
    public void An_export_has_every_row_of_the_backup_and_replaces_no_file(string backup, int rows)
    {
        var plan = new ExportPlan(chain.SaveGenesis(), chain.PathOf(backup), Request: null, chain.PathOf($"{backup}.jsonl"));

        plan.Run(new KeyValueStore());

        Assert.Throws<StoreException>(() => plan.Run(new KeyValueStore()));
        var lines = File.ReadAllLines(plan.ExportFile);
        Assert.Equal(rows, lines.Length);
        Assert.Equal($$"""{"table":"entries","key":"n","row":"{{chain.CountIn(backup)}}"}""", lines[^1]);
    }

    [Fact]
    public void A_view_of_a_backup_is_paged_like_that_of_a_replica()
    {
        var request = new ViewRequest(InspectedView.Rows, Limit: 1) { Rows = new("entries") { IsDescending = true } };

        var first = Show(request);
        var second = Show(request with { Cursor = (string?)first["next"] });

        Assert.Equal(["n", @"\x0b"], new[] { first, second }.Select(page => (string?)page["items"]![0]!["key"]));

        JsonNode Show(ViewRequest view) =>
            JsonNode.Parse(new InspectionPlan(chain.SaveGenesis(), chain.PathOf("paged"), view).Run(new KeyValueStore()))!;
    }
}

using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;

namespace HotStuff.Typed.Tests;

/// <summary>Members that old rows lack, and keys that are null.</summary>
public sealed class AbsentValueTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Rules_read_a_list_that_a_row_lacks_as_empty_and_the_row_keeps_its_bytes(int version)
    {
        var chain = new ClubChain(new Club(), format: 2);
        chain.Send(new Enroll(0, 1));
        chain.Enter(version);

        Assert.Equal("0", chain.Send(new CountTags(0)));
        Assert.Contains("""{"mail":"m0","fee":1}""", chain.Machine.EntriesOf().Select(entry => Encoding.UTF8.GetString(entry.Value)));
    }

    [Fact]
    public void An_index_that_has_seen_uninitialized_lists_still_finds_its_entries_in_typed_format_3()
    {
        var chain = new ClubChain(new Club(), format: 2);
        chain.Enter(version: 2, format: 2);
        chain.Send(new Enroll(0, 2));
        chain.Enter(version: 2, format: 3);

        chain.Send(new RaiseFee(0));
        chain.Send(new Expel(0));
        chain.Send(new Expel(1));

        Assert.Empty(chain.IndexEntries);
    }

    [Fact]
    public void A_client_reads_absent_lists_as_empty_and_passes_them_on_as_absent()
    {
        const string json = """{"shelf":{},"crate":{}}""";

        var read = TypedJson.ReadLeniently<Cellar>(Encoding.UTF8.GetBytes(json));

        Assert.Equal((0, 0), (read.Shelf.Bottles.Length, read.Crate.Bottles.Length));
        Assert.Equal(json, Encoding.UTF8.GetString(Envelope.JsonOf(Envelope.Call(read, TypedJson.Latest))));
    }

    [Fact]
    public async Task The_web_API_has_an_empty_list_before_its_version_and_in_typed_format_2()
    {
        await using var chain = new InMemoryClient(new Club()) { TypedFormat = 2 };
        await new TypedClient(chain).SendAsync(new Enroll(0, 1));
        await using var web = await WebHost.StartAsync(chain, map: app =>
        {
            app.MapGet("/stored", (TypedClient club) => club.SendAsync(new RaiseFee(0)));
            app.MapGet("/constructed", () => new Fellow("m0", 2));
        });

        foreach (var path in (string[])["/stored", "/constructed"])
            Assert.Equal("""{"mail":"m0","fee":2,"tags":[],"rate":0.19}""", await web.Http.GetStringAsync(path));
        Assert.Contains("\"rate\"", await web.Http.GetStringAsync("/openapi/v1.json"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_operator_sees_the_default_values_that_are_not_stored()
    {
        const string whole = """{"mail":"m0","fee":1,"tags":[],"rate":0.19}""";
        var chain = new ClubChain(new Club());
        chain.Send(new Enroll(0, 1));
        var views = chain.State.Inspector.Machine;
        var nested = JsonNode.Parse("""{"a":[{"mail":"m0","fee":1}]}""");

        Assert.Equal(whole, views.Rows(new RowSelection("fellows"), new Paging(1)).Items.Single()["row"]!.ToJsonString());
        Assert.Equal(whole, views.Changes(new Paging(1)).Items.Single()["rows"]![0]!["row"]!.ToJsonString());
        Assert.Equal(whole, OmittedMembers.AddTo(nested, typeof(ImmutableSortedDictionary<string, Fellow[]>))!["a"]![0]!.ToJsonString());
    }

    [Theory]
    [InlineData(2, "Failed")]
    [InlineData(3, "NotUnderstood a key to look up is null")]
    public void A_null_key_is_the_mistake_of_the_caller_except_in_the_blocks_of_earlier_formats(int format, string ordered)
    {
        var chain = new ClubChain(new Club(), format);
        chain.Enter(version: 2, format);

        Assert.StartsWith(ordered, chain.Run(ClubChain.QueryOf(new FindMail(null))), StringComparison.Ordinal);
        Assert.StartsWith("NotUnderstood a key to look up is null", chain.Query(new FindMail(null)), StringComparison.Ordinal);
    }

    private sealed record Cellar(Shelf Shelf, Crate Crate);

    [method: JsonConstructor]
    private readonly record struct Shelf([Since(2)] ImmutableArray<int> Bottles = default);

    private sealed class Crate([Since(2)] ImmutableArray<int> bottles = default)
    {
        public ImmutableArray<int> Bottles { get; } = bottles;
    }
}

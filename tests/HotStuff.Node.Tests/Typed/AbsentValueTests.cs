using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace HotStuff.Typed.Tests;

/// <summary>Members that old rows lack, and keys that are null.</summary>
public sealed class AbsentValueTests
{
    [Theory]
    [InlineData(2, 3, 1)]
    [InlineData(2, 3, 2)]
    [InlineData(Latest.Format, Latest.Format, 1)]
    [InlineData(Latest.Format, Latest.Format, 2)]
    public void Rules_read_a_list_that_a_row_lacks_as_empty_and_the_row_keeps_its_bytes(int format, int later, int version)
    {
        var chain = new ClubChain(new Club(), format);
        chain.Send(new Enroll(0, 1));
        chain.Enter(version, later);

        Assert.Equal("0", chain.Send(new CountTags(0)));
        Assert.Contains("""{"mail":"m0","fee":1}""", chain.Machine.EntriesOf().Select(entry => Encoding.UTF8.GetString(entry.Value)));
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
    [InlineData(Latest.Format, "NotUnderstood a key to look up is null")]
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

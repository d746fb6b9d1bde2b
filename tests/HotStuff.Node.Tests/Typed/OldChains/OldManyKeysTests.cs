namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldManyKeysTests
{
    [Fact]
    public void In_typed_format_2_a_row_from_before_its_list_has_no_keys_and_can_be_set()
    {
        var chain = new ClubChain(new TaggedClub(), format: 2);
        chain.Send(new RaiseFee(1));
        chain.Enter(version: 2, format: 2);

        Assert.Contains("\"fee\":2", chain.Send(new RaiseFee(1)), StringComparison.Ordinal);
    }

    private sealed class TaggedClub : TypedStateMachine
    {
        private readonly Table<int, Fellow> _fellows = new("fellows", TableIndex.Many("tag", (Fellow fellow) => fellow.Tags, since: 2));

        public override int LatestVersion => 2;

        public Fellow Apply(RaiseFee raise) =>
            _fellows[raise.Id] = _fellows.TryGetValue(raise.Id, out var fellow) ? fellow with { Fee = 2 } : new Fellow("a");
    }
}

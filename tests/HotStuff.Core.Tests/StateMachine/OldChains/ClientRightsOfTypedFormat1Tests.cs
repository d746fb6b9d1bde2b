using System.Text;

namespace HotStuff.StateMachine.Tests;

[Trait("Run", "long")]
public sealed class ClientRightsOfTypedFormat1Tests() : ClientRightsTests(Formats.Default.Limits with { TypedFormat = 1 })
{
    [Fact]
    public void A_block_accepts_a_limited_number_of_grants()
    {
        var state = StateUnder(Limits);
        var use = Use(Grant(ClientRights.Write));
        var batch = Make.Batch(1, 1, 300, _ => use);
        var denied = Make.List(state.Execute(At(Now, batch))[0]).Where(result => result.Status == CommandStatus.Denied).ToList();
        Assert.Equal(44, denied.Count);
        Assert.Equal("too many clients begin to use grants at once: try again", Encoding.UTF8.GetString(denied[0].Result.Span));
    }
}

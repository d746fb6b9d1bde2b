using static HotStuff.Typed.Tests.ClientTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldClientTests
{
    [Fact]
    public async Task A_client_with_a_wrong_clock_is_told_so_by_a_chain_of_format_1()
    {
        var shop = new TypedClient(new Unreliable(new InMemoryClient(new Old.Shop(), clock: new ManualTime()) { TypedFormat = 1 }))
        {
            Patience = TimeSpan.FromMilliseconds(1),
        };

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => shop.SendAsync(new Old.Stock("tea", 1)));

        Assert.Contains("check the clocks", failure.Message, StringComparison.Ordinal);
    }
}

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldStoredResponseTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public async Task The_move_from_format_1_keeps_rows_timers_stored_responses_and_positions(int format)
    {
        var clock = new TestClock();
        var chain = new InMemoryClient(new RunTwice(() => new Old.Shop()), clock: clock) { TypedFormat = 1 };
        var shop = new TypedClient(chain);
        await shop.SendAsync(new Old.Stock("чай", 1), "first");
        await shop.SendAsync(new Old.Hold("чай", 10));
        var position = (await shop.ChangesAsync().FirstAsync().Soon()).Position;

        chain.TypedFormat = format;
        clock.Advance(TimeSpan.FromHours(23));

        Assert.Equal(1, (await shop.SendAsync(new Old.Stock("чай", 1), "first")).Count);
        Assert.Equal(RefusalKind.RequestReused, await shop.SendAsync(new Old.Stock("чай", 2), "first").RefusalAsync());
        var changes = await shop.ChangesAfterAsync(position).Take(2).ToListAsync().Soon();
        Assert.Equal([("Hold", null), ("Release", 1)], changes.Select(one => (one.Name, one.Version)));
        clock.Advance(TimeSpan.FromHours(2));
        Assert.Equal(2, (await shop.SendAsync(new Old.Stock("чай", 1), "first")).Count);
    }
}

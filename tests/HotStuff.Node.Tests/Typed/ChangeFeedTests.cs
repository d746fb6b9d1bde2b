using System.Text;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

public sealed class ChangeFeedTests
{
    private readonly TestClock _clock = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(Latest.Format)]
    public async Task A_position_is_rejected_by_a_restored_chain_that_has_passed_its_number_again(int format)
    {
        var original = await ShopAsync(changes: 3, format);
        var position = ChangePosition.Parse((await original.ChangesAsync().Skip(1).FirstAsync().Soon()).Position.ToString());
        var restored = await ShopAsync(changes: 5, format);

        var gone = await Assert.ThrowsAsync<ChangesGoneException>(() => restored.ChangesAfterAsync(position).FirstAsync().Soon());

        Assert.True(gone.IsOtherHistory);
        Assert.Equal(3, (await original.ChangesAfterAsync(position).FirstAsync().Soon()).Number);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public async Task A_read_returns_a_position_that_only_its_own_history_continues(int format)
    {
        var (original, restored) = (await ShopAsync(changes: 2, format), await ShopAsync(changes: 5, format));

        var (_, position) = await original.ReadWithNumberAsync(new Old.Look("tea"));
        await original.SendAsync(new Old.Stock("jam", 1));

        Assert.Equal(3, (await original.ChangesAsync(position).FirstAsync().Soon()).Number);
        Assert.True((await Assert.ThrowsAsync<ChangesGoneException>(() => restored.ChangesAsync(position).FirstAsync().Soon())).IsOtherHistory);
    }

    [Fact]
    public async Task A_read_is_repeated_if_the_chain_is_restored_before_its_position_is_found()
    {
        var (lost, restored) = (await ShopAsync(changes: 2), await ShopAsync(changes: 5));
        var client = new RestoredAfterFirstCommand(lost.Client, restored.Client);

        var (_, position) = await new TypedClient(client).ReadWithNumberAsync(new Old.Look("tea"));

        Assert.Equal(await restored.PositionOfAsync(5), position);
    }

    [Fact]
    public async Task A_stored_number_is_not_converted_on_a_chain_that_was_restored()
    {
        var shop = new TypedClient(new OnceRestored((await ShopAsync(changes: 3)).Client));

        Assert.True((await Assert.ThrowsAsync<ChangesGoneException>(() => shop.PositionOfAsync(2))).IsOtherHistory);
    }

    [Fact]
    public async Task A_stored_number_is_converted_to_its_position_unless_the_chain_has_not_reached_it()
    {
        var shop = await ShopAsync(changes: 3);

        Assert.Equal((await shop.ChangesAsync().Skip(1).FirstAsync().Soon()).Position, await shop.PositionOfAsync(2));
        Assert.Equal(default, await shop.PositionOfAsync(0));
        foreach (var number in (long[])[4, 10])
            Assert.True((await Assert.ThrowsAsync<ChangesGoneException>(() => shop.PositionOfAsync(number))).IsOtherHistory);
    }

    [Fact]
    public async Task A_plain_number_continues_neither_a_subscriber_nor_a_copy()
    {
        var shop = await ShopAsync(changes: 3);

        Assert.Contains("PositionOfAsync", Assert.Throws<FormatException>(() => ChangePosition.Parse("2")).Message, StringComparison.Ordinal);
        Assert.Throws<FormatException>(() => shop.CopyAsync("2"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public async Task A_connected_subscriber_notices_a_restore(int changesAfterRestore)
    {
        var client = new Switchable((await ShopAsync(changes: 3)).Client);
        await using var changes = new TypedClient(client).ChangesAsync(after: 2).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync().Soon());

        client.Chain = (await ShopAsync(changesAfterRestore)).Client;

        Assert.True((await Assert.ThrowsAsync<ChangesGoneException>(() => changes.MoveNextAsync().Soon())).IsOtherHistory);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Latest.Format)]
    public async Task A_subscriber_resumes_after_a_number(int format)
    {
        var client = (await ShopAsync(changes: 3, format)).Client;

        Assert.Equal([2, 3], await new TypedClient(client).ChangesAsync(after: 1).Take(2).Select(one => one.Number).ToListAsync().Soon());
    }

    [Theory]
    [InlineData("0", true)]
    [InlineData("17-5c1f09a7e2b4d633", true)]
    [InlineData("0-5c1f09a7e2b4d633", false)]
    [InlineData("17", false)]
    [InlineData("17-0000000000000000", false)]
    [InlineData("17-5c1f", false)]
    [InlineData("-1", false)]
    [InlineData("", false)]
    public void A_position_is_0_or_a_number_with_a_digest(string text, bool isValid)
    {
        Assert.Equal(isValid, ChangePosition.TryParse(text, out var position));
        Assert.Equal(isValid ? text : "0", position.ToString());
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Timers_that_are_due_together_keep_their_changes_until_a_slow_subscriber_could_have_read_them()
    {
        var office = new TypedClient(new InMemoryClient(new Office(), clock: _clock) { Version = 1 });
        await office.SendAsync(new Remind("all", Seconds: 1, Times: 700, Bytes: 100_000));
        _clock.Advance(TimeSpan.FromSeconds(1));

        await office.SendAsync(new Order([], []));

        var changes = await office.ChangesAsync(after: 1).Take(701).Select(one => one.IsFromTimer).ToListAsync().Soon();
        Assert.Equal([.. Enumerable.Repeat(true, 700), false], changes);

        _clock.Advance(TimeSpan.FromSeconds(70));
        await office.SendAsync(new Order([], []));
        Assert.False((await Assert.ThrowsAsync<ChangesGoneException>(() => office.ChangesAsync(after: 1).FirstAsync().Soon())).IsOtherHistory);
    }

    [Fact]
    [Trait("Run", "long")]
    public void One_block_of_commands_does_not_displace_its_own_changes()
    {
        IStateMachine machine = new OneTable<int, int>(rows => new string('a', (rows[1] = 1) * 1_000_000));

        for (var request = 0; request < 70; request++)
            machine.Run(Command(request, "Do", "{}"));

        Assert.Equal(1, machine.ChangesOf()[0].Number);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(50_000)]
    [Trait("Run", "long")]
    public async Task The_start_of_a_version_is_a_change_with_the_rows_of_its_migration(int rows)
    {
        var chain = new InMemoryClient(new Office(migratedRows: rows)) { Version = 1 };
        var office = new TypedClient(chain);
        await office.SendAsync(new Order([], []));
        chain.Version = 2;
        await office.SendAsync(new Order([], []));

        var changes = await office.ChangesAsync().Take(3).ToListAsync().Soon();

        Assert.Equal([(1, false), (2, true), (2, false)], changes.Select(one => (one.Version, one.StartsVersion)));
        Assert.Equal(rows, changes[1].Rows!.Count);
        var row = changes[1].Rows![0];
        Assert.Equal("""["2030-01-02",0]""", Encoding.UTF8.GetString(row.Key.Span));
        Assert.True(row.Is<(DateOnly, int), string>("seats", out var key, out var value));
        Assert.Equal(((new DateOnly(2030, 1, 2), 0), "free"), (key, value));
    }

    [Fact]
    public void A_change_has_its_caller_and_the_rows_that_it_wrote_and_removed()
    {
        IStateMachine shop = new Old.Shop();
        var ann = Grant("ann", authority: 7);
        shop.Run(Command(1, "Stock", """{"item":"tea","count":1}"""), grant: ann);
        shop.Run(Command(2, "Hold", """{"item":"tea","seconds":1}"""), grant: ann);
        shop.Run(Envelope.Tick, Start + 1000, grant: ann);

        var changes = shop.ChangesOf();

        Assert.Equal(new ChangeCaller(Convert.ToHexStringLower(ann.Authority.Span), "ann"), changes[1].Caller);
        Assert.Null(changes[2].Caller);
        Assert.Equal([("holds", true), ("items", false)], changes[2].Rows!.Select(row => (row.Table, row.IsRemoved)));
        Assert.True(changes[2].Rows![1].Is<string, Old.Row>("items", out var item, out var stock));
        Assert.Equal(("tea", 1), (item, stock!.Count));
    }

    private async Task<TypedClient> ShopAsync(int changes, int format = Latest.Format)
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        var shop = new TypedClient(new InMemoryClient(new Old.Shop(), clock: _clock) { TypedFormat = format });
        for (var i = 0; i < changes; i++)
            await shop.SendAsync(new Old.Stock("tea", 1));
        return shop;
    }

    private sealed class OnceRestored(IHotStuffClient chain) : Switchable(chain), IHotStuffClient
    {
        long IHotStuffClient.History => 1;
    }

    private sealed class RestoredAfterFirstCommand(IHotStuffClient lost, IHotStuffClient restored) : Switchable(lost), IHotStuffClient
    {
        public ClientCapabilities Capabilities => new(this) { Epoch = () => new Consensus.Epoch(Chain == restored ? 1 : 0) };

        async ValueTask<CommandResult> IHotStuffClient.SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            var result = await SubmitAsync(command, cancellationToken);
            Chain = restored;
            return result;
        }
    }
}

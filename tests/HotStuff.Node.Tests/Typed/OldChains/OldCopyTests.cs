namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldCopyTests
{
    private readonly Shelves _shelves = new();
    private readonly TestClock _clock = new();
    private readonly TableCopy _copy = new();
    private readonly InMemoryClient _chain;
    private readonly TypedClient _writer;

    public OldCopyTests() => _writer = new TypedClient(_chain = new InMemoryClient(_shelves, clock: _clock));

    [Fact]
    public async Task Before_typed_format_5_a_change_that_is_too_large_for_the_feed_resets_the_copy()
    {
        _chain.TypedFormat = 4;
        await _writer.SendAsync(new Shelve(0, 1, 1));

        await _copy.FollowAsync(_chain, _ => _copy.Resets.Count == 2, () => _writer.SendAsync(new Shelve(0, 3, 400_000)));

        await AssertCatchesUpAsync("the feed lacks the rows of change 2 (Shelve)");
    }

    [Fact]
    public async Task In_typed_format_1_a_copy_says_what_it_needs()
    {
        _chain.TypedFormat = 1;

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => _copy.FollowAsync(new Switchable(_chain), _ => true));

        Assert.Contains("raise the chain's typed format", failure.Message, StringComparison.Ordinal);
    }

    private async Task AssertCatchesUpAsync(string lastReset)
    {
        var last = _shelves.State.Clock.LastChange;
        await _copy.FollowAsync(_chain, update => update.IsConsistent && ChangePosition.Parse(update.Position).Number == last);
        Assert.Equal(TableCopy.RowsOf(_shelves), _copy.Rows);
        Assert.Contains(lastReset, _copy.Resets[^1], StringComparison.Ordinal);
    }
}

using Xunit.Sdk;

namespace HotStuff.Testing.Tests;

/// <summary>A wait for bulk work must tell a slow machine from a stall.</summary>
public sealed class EventuallyTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task Work_that_makes_progress_may_take_longer_than_the_deadline()
    {
        var remaining = new Queue<int>([4, 3, 3, 2, 1, 0]);

        await WaitAsync(remaining);

        Assert.Empty(remaining);
    }

    [Theory]
    [InlineData(3, 3, 3, 0)]
    [InlineData(4, 3, 4, 3, 0)]
    public async Task Work_that_stands_still_or_goes_in_circles_fails_with_its_state(params int[] remaining)
    {
        var failure = await Assert.ThrowsAsync<TrueException>(() => WaitAsync(new Queue<int>(remaining)));

        Assert.Equal("stalled at 3, waiting for: the work", failure.Message);
    }

    private Task WaitAsync(Queue<int> remaining) => Eventually.Reaches(
        () =>
        {
            _time.Advance(Eventually.Deadline / 2);
            return Task.FromResult(remaining.Dequeue());
        },
        left => left == 0,
        "the work",
        _time);
}

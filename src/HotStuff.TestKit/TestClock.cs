namespace HotStuff.TestKit;

/// <summary>A manual clock that provides the block time for an <c>InMemoryClient</c>. It stands still until the test advances it.</summary>
/// <remarks>Due timers run with the next command, <c>ReadAsync</c> or <c>TickAsync</c>.</remarks>
public sealed class TestClock : TimeProvider
{
    private long _ticks = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => new(Interlocked.Read(ref _ticks), TimeSpan.Zero);

    /// <summary>Advances the clock.</summary>
    public void Advance(TimeSpan duration) => Interlocked.Add(ref _ticks, duration.Ticks);
}

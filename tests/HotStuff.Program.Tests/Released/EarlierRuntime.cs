namespace HotStuff.Released.Tests;

/// <summary>The real machine, with a clock that starts at a fixed time, at which stored data has not expired yet.</summary>
internal sealed class EarlierRuntime(DateTimeOffset start) : HostRuntime
{
    public override TimeProvider Time { get; } = new ShiftedClock(start - TimeProvider.System.GetUtcNow());

    private sealed class ShiftedClock(TimeSpan shift) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + shift;
    }
}

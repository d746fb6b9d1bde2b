namespace HotStuff.Consensus;

/// <summary>The pauses of a retry loop, which double up to a limit. Retries at a fixed rate would feed the overload behind them.</summary>
internal sealed record Backoff(TimeSpan First, TimeSpan Max)
{
    // Intervals are chosen for four replicas, which can afford to retry at that rate permanently.
    private const int UsualPeers = 3;

    /// <summary>For a loop that sends to all peers. It slows down until it sends about as much as in a cluster of four.</summary>
    public static Backoff ForPeers(int peers, TimeSpan first) => new(first, first * Math.Max(1, peers / UsualPeers));

    /// <summary>The pause that follows <paramref name="previous"/>, which is zero before the first.</summary>
    public TimeSpan After(TimeSpan previous) => TimeSpan.FromTicks(Math.Clamp(2 * previous.Ticks, First.Ticks, Max.Ticks));

    /// <summary>The pause that follows this many earlier ones.</summary>
    public TimeSpan At(int earlier) => TimeSpan.FromTicks((long)Math.Min(First.Ticks * Math.Pow(2, earlier), Max.Ticks));
}

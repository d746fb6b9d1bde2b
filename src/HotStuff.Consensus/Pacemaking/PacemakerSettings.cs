namespace HotStuff.Consensus;

/// <summary>Local pacemaker durations. Differences between replicas affect only performance.</summary>
internal sealed record PacemakerSettings
{
    /// <summary>View timeout without back-off. Positive.</summary>
    public TimeSpan BaseTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Back-off cap, at least <see cref="BaseTimeout"/>.</summary>
    public TimeSpan MaxTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Base timeout for the first <see cref="Pacemaker.BlocksOfStart"/> blocks, while code is cold and peers start. Clamped between
    /// <see cref="BaseTimeout"/> and <see cref="MaxTimeout"/>.
    /// </summary>
    public TimeSpan StartTimeout { get; init; }

    /// <summary>Interval between complaint retries. Positive.</summary>
    public TimeSpan ComplaintRetry { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long a new leader waits after a timeout for higher QCs from the other replicas (<see cref="IProtocolRules.WaitsAfterTimeout"/>).
    /// Must not be negative, and liveness needs at least two message delays.
    /// </summary>
    public TimeSpan Delta { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a replica waits before it fetches a missing block, which may still be in flight. Must be positive.</summary>
    public TimeSpan FetchDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Maximum wait for all recovery responses after an unclean shutdown; then a quorum suffices. Must be positive and exceed the slowest
    /// response.
    /// </summary>
    public TimeSpan RecoveryTimeout { get; init; } = TimeSpan.FromSeconds(3);
}

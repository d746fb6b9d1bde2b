namespace HotStuff.Consensus;

/// <summary>Limits how long proposals wait for each lane before this replica asks the leader for the missing batches.</summary>
/// <remarks>
/// Asking immediately would load leaders just when links are saturated. But a faulty gateway can skip a voter that the quorum needs, and so
/// slow every view by the full wait. So each wait is charged to the lane as debt, and the link time of the lane's batches in proposals pays
/// the debt off. A lane that is late only because its link is saturated earns enough to cover its waits.
/// </remarks>
internal sealed class LaneWaits(LaneContext context)
{
    // Per lane: the waiting time not yet paid off, and the end of the last wait.
    private readonly TimeSpan[] _debts = new TimeSpan[context.Committee.Size];
    private readonly TimeSpan[] _chargedUntil = new TimeSpan[context.Committee.Size];

    /// <summary>When a wait ends: after half a view timeout, or when the lane's debt reaches a full timeout.</summary>
    public TimeSpan Deadline(int lane, TimeSpan since) =>
        Min(since + (context.Timeout / 2), Max(since, _chargedUntil[lane]) + context.Timeout - _debts[lane]);

    /// <summary>Charges a wait that ends now. Waits that overlap are charged once.</summary>
    public void Charge(int lane, TimeSpan since)
    {
        _debts[lane] = Min(_debts[lane] + context.Now - Max(since, _chargedUntil[lane]), 2 * context.Timeout);
        _chargedUntil[lane] = context.Now;
    }

    public void Credit(int lane, long bytes) => _debts[lane] = Max(_debts[lane] - context.LinkTime(bytes), TimeSpan.Zero);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}

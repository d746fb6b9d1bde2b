namespace HotStuff.Cluster.Gateway;

/// <summary>Limits the batches that a gateway orders although it expects them to be denied. Only the gateway actor uses it.</summary>
/// <remarks>
/// A few must be ordered, so that operators find denials in the audit. Sessions and connections are free, so only addresses have shares.
/// </remarks>
internal sealed class DenialBudget(TimeProvider time)
{
    public const int MaxBytes = 1024 * 1024;
    public const int MaxBytesPerAddress = 128 * 1024;

    /// <summary>What a batch costs beyond its size: the blocks that commit it on an idle chain. It also bounds the table.</summary>
    public const int BatchOverhead = StateMachine.CommandLedger.BlockOverhead;

    public static readonly TimeSpan Period = TimeSpan.FromHours(1);

    private readonly WindowBudget<CallerAddress> _budget = new(MaxBytes, Period, time);

    public bool TrySpend(CallerAddress address, int batchBytes) =>
        _budget.TrySpend(address, MaxBytesPerAddress, (long)batchBytes + BatchOverhead);

    /// <summary>Returns the cost of a batch that was allowed after all, because this replica was lagging.</summary>
    public void Refund(CallerAddress address, int batchBytes) => _budget.Refund(address, (long)batchBytes + BatchOverhead);
}

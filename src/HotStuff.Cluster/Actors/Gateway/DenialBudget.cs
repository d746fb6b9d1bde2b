using System.Net;

namespace HotStuff.Cluster.Clients;

/// <summary>Limits the batches that a gateway orders although it expects them to be denied. Only the gateway actor uses it.</summary>
/// <remarks>
/// A few must be ordered: clients up to 0.3.0 learn of a denial only from a block, and operators find denials in the audit. Sessions and
/// connections are free, so only addresses have shares.
/// </remarks>
internal sealed class DenialBudget(TimeProvider time)
{
    public const int MaxBytes = 1024 * 1024;
    public const int MaxBytesPerAddress = 128 * 1024;

    /// <summary>What a batch costs beyond its size: the blocks that commit it on an idle chain. It also bounds the table.</summary>
    public const int BatchOverhead = 2048;

    public static readonly TimeSpan Period = TimeSpan.FromHours(1);

    private readonly Dictionary<IPAddress, long> _spent = [];
    private long _total;
    private long _since = time.GetTimestamp();

    public bool TrySpend(IPAddress address, int batchBytes)
    {
        if (time.GetElapsedTime(_since) >= Period)
        {
            _spent.Clear();
            _total = 0;
            _since = time.GetTimestamp();
        }

        var cost = (long)batchBytes + BatchOverhead;
        var spent = _spent.GetValueOrDefault(address) + cost;
        if (spent > MaxBytesPerAddress || _total + cost > MaxBytes)
            return false;
        _spent[address] = spent;
        _total += cost;
        return true;
    }

    /// <summary>Returns the cost of a batch that was allowed after all, because this replica was lagging.</summary>
    public void Refund(IPAddress address, int batchBytes)
    {
        _spent.Remove(address, out var spent);
        // The batch may have been charged in the previous period.
        var refund = Math.Min(spent, (long)batchBytes + BatchOverhead);
        _total -= refund;
        if (spent > refund)
            _spent[address] = spent - refund;
    }
}

namespace HotStuff;

/// <summary>An amount that callers may spend in each period, with a share for each. Thread-safe.</summary>
/// <remarks>Only callers that have spent something are listed, so <paramref name="total"/> also bounds the table.</remarks>
internal sealed class WindowBudget<TCaller>(long total, TimeSpan period, TimeProvider time)
    where TCaller : notnull
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TCaller, long> _spent = [];
    private long _spentInAll;
    private long _since;

    public bool TrySpend(TCaller caller, long share, long amount = 1)
    {
        lock (_lock)
        {
            if (_spentInAll == 0 || time.GetElapsedTime(_since) >= period)
            {
                (_since, _spentInAll) = (time.GetTimestamp(), 0);
                _spent.Clear();
            }

            var spent = _spent.GetValueOrDefault(caller) + amount;
            if (spent > share || _spentInAll + amount > total)
                return false;
            _spent[caller] = spent;
            _spentInAll += amount;
            return true;
        }
    }

    /// <summary>Returns at most what the caller has spent in this period.</summary>
    public void Refund(TCaller caller, long amount)
    {
        lock (_lock)
        {
            _spent.Remove(caller, out var spent);
            _spentInAll -= Math.Min(spent, amount);
            if (spent > amount)
                _spent[caller] = spent - amount;
        }
    }
}

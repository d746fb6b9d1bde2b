namespace HotStuff.Cluster;

/// <summary>Limits how often spans are recorded in each second, in total and for each caller. Thread-safe.</summary>
internal sealed class SpanBudget(int total, int share, TimeProvider time)
{
    private readonly Lock _lock = new();

    // Only callers that got something are listed, so there are at most as many as the total.
    private readonly Dictionary<object, int> _taken = [];
    private long _secondBegan;
    private int _takenInAll;

    public bool TryTake(object caller)
    {
        lock (_lock)
        {
            if (_takenInAll == 0 || time.GetElapsedTime(_secondBegan).TotalSeconds >= 1)
            {
                (_secondBegan, _takenInAll) = (time.GetTimestamp(), 0);
                _taken.Clear();
            }

            var taken = _taken.GetValueOrDefault(caller);
            if (_takenInAll >= total || taken >= share)
                return false;
            _taken[caller] = taken + 1;
            _takenInAll++;
            return true;
        }
    }
}

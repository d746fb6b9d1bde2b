using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>The keys of the latest committed batches. It holds as many as the mempool remembers in order to reject duplicates.</summary>
internal sealed class RecentBatches
{
    private const int MaxCount = 8_192;

    private readonly HashSet<BatchKey> _keys = [];
    private readonly Queue<BatchKey> _order = new();

    public bool Contains(BatchKey key) => _keys.Contains(key);

    public bool TryAdd(BatchKey key)
    {
        if (!_keys.Add(key))
            return false;
        _order.Enqueue(key);
        if (_order.Count > MaxCount)
            _keys.Remove(_order.Dequeue());
        return true;
    }
}

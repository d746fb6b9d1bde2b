namespace HotStuff.Consensus;

/// <summary>
/// The latest batches of lanes that a follower got. The validators begin its epoch before it does, and send each batch only once.
/// </summary>
internal sealed class EarlyBatches
{
    private readonly Queue<(ReplicaId From, LaneBatch Batch)> _kept = new();
    private long _bytes;

    /// <summary>Keeps a verified batch, and drops the oldest ones beyond <paramref name="mostBytes"/>.</summary>
    public void Add(ReplicaId from, LaneBatch batch, long mostBytes)
    {
        _kept.Enqueue((from, batch));
        _bytes += batch.Segment.Encoded.Length;
        while (_bytes > mostBytes)
            _bytes -= _kept.Dequeue().Batch.Segment.Encoded.Length;
    }

    public (ReplicaId From, LaneBatch Batch)[] TakeAll()
    {
        var all = _kept.ToArray();
        _kept.Clear();
        _bytes = 0;
        return all;
    }
}

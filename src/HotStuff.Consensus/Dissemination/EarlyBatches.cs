namespace HotStuff.Consensus;

/// <summary>
/// The latest lane batches that a follower (a replica that does not vote yet) has received. It needs them once it is a validator: the
/// others start the new epoch before it does, and send each batch only once.
/// </summary>
internal sealed class EarlyBatches
{
    private readonly SortedDictionary<ReplicaId, Kept> _bySender = [];

    /// <summary>Keeps a verified batch, and drops its sender's oldest ones beyond <paramref name="maxBytes"/>.</summary>
    public void Add(ReplicaId from, LaneBatch batch, long maxBytes)
    {
        if (!_bySender.TryGetValue(from, out var kept))
            _bySender.Add(from, kept = new Kept());
        kept.Batches.Enqueue(batch);
        kept.Bytes += batch.Batch.Encoded.Length;
        while (kept.Bytes > maxBytes)
            kept.Bytes -= kept.Batches.Dequeue().Batch.Encoded.Length;
    }

    public List<ReplicaEvent.DisseminationReceived> TakeAll()
    {
        var all = _bySender
            .SelectMany(sender => sender.Value.Batches, (sender, batch) => new ReplicaEvent.DisseminationReceived(sender.Key, batch))
            .ToList();
        _bySender.Clear();
        return all;
    }

    private sealed class Kept
    {
        public Queue<LaneBatch> Batches { get; } = new();

        public long Bytes { get; set; }
    }
}

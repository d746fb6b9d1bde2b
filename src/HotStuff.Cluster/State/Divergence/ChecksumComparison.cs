using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Compares this replica's block checksums with those of the validators. The replica has diverged if f+1 validators report another outcome
/// for the same block: one of them is honest, and no quorum can agree with this replica.
/// </summary>
/// <remarks>
/// Each validator is asked for the blocks that have not been compared with it yet, so lost messages and restarts skip nothing that both
/// sides still have. Requests are answered only by <see cref="NextFor"/>, so a peer cannot cause more than one message per interval.
/// </remarks>
internal sealed class ChecksumComparison(BlockChecksums own, Committee committee)
{
    private readonly Dictionary<ReplicaId, Peer> _peers = [];

    // The validators that disagree about a block, by its slot in the ring of checksums.
    private readonly Dictionary<long, (long Height, int Count)> _dissent = [];
    private Committee _committee = committee;

    /// <summary>Enters an epoch. The count starts again, because each epoch may have f other faulty validators.</summary>
    public void Enter(Committee next)
    {
        _committee = next;
        _dissent.Clear();
    }

    /// <summary>The message for a peer in this interval; null if there is nothing to ask or to answer.</summary>
    public ChecksumExchange? NextFor(ReplicaId replica)
    {
        var peer = PeerOf(replica);
        var (first, end) = own.Range;
        var from = Math.Max(peer.Next, first);
        var count = _committee.Contains(replica) ? (int)Math.Clamp(end - from, 0, ChecksumExchange.MaxChecksums) : 0;
        var answer = own.Read(peer.WantedFrom, peer.WantedCount);
        peer.WantedCount = 0;
        return count == 0 && answer.Checksums is [] ? null : new ChecksumExchange(from, count, answer.First, answer.Checksums);
    }

    /// <summary>Handles a peer's message. Returns the first of its blocks about which f+1 validators disagree with this replica.</summary>
    public Height? Receive(ReplicaId sender, ChecksumExchange message)
    {
        var peer = PeerOf(sender);
        peer.WantedFrom = message.WantedFrom;
        peer.WantedCount = message.WantedCount;
        if (!_committee.Contains(sender) || message.Checksums.Count == 0)
            return null;

        var (first, mine) = own.Read(Math.Max(peer.Next, message.First), message.Checksums.Count);
        var offset = first - message.First;
        var count = (int)Math.Clamp(message.Checksums.Count - offset, 0, mine.Length);
        // The position never moves back, so no validator counts twice for one block.
        peer.Next = Math.Max(peer.Next, Math.Min(first + count, own.Range.End));
        Height? diverged = null;
        for (var i = 0; i < count; i++)
        {
            if (mine[i].Contradicts(message.Checksums[(int)offset + i]) && CountDissent(first + i) > _committee.MaxFaulty)
                diverged ??= new Height(first + i);
        }

        return diverged;
    }

    private int CountDissent(long height)
    {
        var slot = height % BlockChecksums.Capacity;
        var count = _dissent.TryGetValue(slot, out var known) && known.Height == height ? known.Count + 1 : 1;
        _dissent[slot] = (height, count);
        return count;
    }

    private Peer PeerOf(ReplicaId replica) => _peers.TryGetValue(replica, out var peer) ? peer : _peers[replica] = new Peer();

    private sealed class Peer
    {
        /// <summary>The lowest height that has not been compared with this peer.</summary>
        public long Next { get; set; }

        public long WantedFrom { get; set; }

        public int WantedCount { get; set; }
    }
}

namespace HotStuff.NodeSimulation;

/// <summary>
/// Compares the total traffic, memory and disk of an honest node with the work that the chain has done. Many queues or peers that are each
/// within their bound show only in such a total. The factors leave about three times the room that the seeds need.
/// </summary>
internal sealed class ByteTotals(NodeWorld world)
{
    private const long KiB = 1024;

    private static readonly TimeSpan ViewTimeout = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<(Machine From, Machine To), long> _sent = [];

    // Of all blocks that were ever committed, including lost ones.
    private long _blockBytes;
    private int _largestBlock;
    private TimeSpan _lastCommit;
    private TimeSpan _stalled;

    public void Committed(Block block)
    {
        // Shorter gaps are mostly the pauses of clients.
        if (world.Agenda.Now - _lastCommit is { TotalSeconds: > 3 } stall)
            _stalled += stall;
        _lastCommit = world.Agenda.Now;
        _blockBytes += block.Size;
        _largestBlock = Math.Max(_largestBlock, block.Size);
    }

    /// <summary>Counts what is sent over a connection to a consensus port.</summary>
    public void Watch(SimulatedStream stream, Machine to) => stream.Sent = bytes =>
        _sent[(stream.Owner.Machine, to)] = _sent.GetValueOrDefault((stream.Owner.Machine, to)) + bytes;

    public void CheckMemory(SimulatedNode node, BoundsCheck held)
    {
        // Results can be much larger than their commands, so they have their own limit. The buffer of their copy grows by doubling.
        var results = 3 * world.Operator.Epochs.Max(epoch => epoch.Limits.KeptResultBytes);
        var bound = (2048 * KiB) + (world.Nodes.Count * 256 * KiB) + (4 * _blockBytes) + Math.Min(held.ResultBytes, results);
        // A Byzantine peer may ask faster than it reads, until its send queue is full. All observers together have one peer's limit.
        var unread = world.Nodes.Where(peer => peer.IsByzantine)
            .GroupBy(peer => world.Operator.Epochs.Any(epoch => epoch.FindObserver(peer.Id) is not null) ? null : peer)
            .Sum(share => Math.Min(share.Sum(peer => held.QueuedFor(peer.Address.Host)), node.Settings.Consensus.MaxQueuedBytes));
        Require(node, $"holds in memory ({held.Largest})", held.Bytes, bound + unread);
    }

    public void CheckTrafficAndDisks()
    {
        // While nothing is committed, a gateway forwards up to a block of its waiting commands again in each view timeout.
        var forwarded = (long)(_stalled / ViewTimeout) * _largestBlock;
        var perPeer = (64 * KiB) + forwarded + (4 * _blockBytes) + (long)(world.Agenda.Now.TotalSeconds * 8 * KiB);
        foreach (var node in world.Nodes.Where(node => !node.IsByzantine))
        {
            // A Byzantine peer may ask for the same blocks again and again, at the rate that the block server allows.
            var sent = _sent.Where(link => link.Key.From == node.Machine)
                .Where(link => !world.Nodes.Any(peer => peer.IsByzantine && peer.Machine == link.Key.To))
                .ToLookup(link => world.Nodes.Any(peer => peer.Machine == link.Key.To), link => link.Value);
            Require(node, "has sent to its peers", sent[true].Sum(), world.Nodes.Count * perPeer);
            // A hostile member counts as one replica, however many it invents.
            Require(node, "has sent to replicas that nobody approved", sent[false].Sum(), sent[true].DefaultIfEmpty().Max());
            Require(node, "stores", node.Drive.Bytes + (world.Archives?.BytesOf(node) ?? 0), (64 * KiB) + (24 * _blockBytes));
        }
    }

    private void Require(SimulatedNode node, string what, long bytes, long bound)
    {
        if (bytes > bound)
            world.Fail(Checks.Bounded, $"{node.Id} {what} {bytes} bytes, with a bound of {bound} for {_blockBytes} bytes of blocks");
    }
}

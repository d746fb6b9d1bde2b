using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Cache of recently written blocks, saving reads and decoding. Thread-safe.</summary>
internal sealed class BlockCache(long maxBytes)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BlockId, Block> _blocks = [];
    private readonly Queue<Block> _order = [];
    private long _bytes;

    public Block? Find(BlockId id)
    {
        lock (_gate)
            return _blocks.GetValueOrDefault(id);
    }

    public void Add(Block block)
    {
        lock (_gate)
        {
            if (!_blocks.TryAdd(block.Id, block))
                return;
            _order.Enqueue(block);
            _bytes += block.Encoded.Length;
            while (_bytes > maxBytes)
            {
                var oldest = _order.Dequeue();
                _bytes -= oldest.Encoded.Length;

                // A re-added block is queued twice; drop only the matching instance.
                if (_blocks.TryGetValue(oldest.Id, out var current) && ReferenceEquals(current, oldest))
                    _blocks.Remove(oldest.Id);
            }
        }
    }

    // The bytes still count until eviction.
    public void Remove(BlockId id)
    {
        lock (_gate)
            _blocks.Remove(id);
    }
}

using System.Collections.Immutable;
using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Progress of one fetch, from the certified <paramref name="head"/> down to the requester's height <paramref name="above"/>.
/// </summary>
internal sealed class BlockFetch(IActorRef client, BlockId head, Height above)
{
    private const int ChunkBlocks = 64;

    private readonly List<BlockId> _newestFirst = [];
    private Height? _lowest;

    public IActorRef Client => client;

    public Height Above => above;

    /// <summary>Whether the executor requested it, to get a snapshot instead of blocks.</summary>
    public bool IsForState { get; init; }

    /// <summary>Heights of stored orphans. Range requests skip them.</summary>
    public ImmutableSortedSet<Height> Stored { get; init; } = [];

    /// <summary>The block below those found.</summary>
    public BlockId Missing { get; private set; } = head;

    /// <summary>How many blocks were found and not taken.</summary>
    public int Found => _newestFirst.Count;

    /// <summary>The largest block found. The last ones before a pause are empty, so a mean would say little.</summary>
    public int LargestBytes { get; private set; } = 1;

    /// <summary>How many peers were asked for <see cref="Missing"/>.</summary>
    public int Asked { get; set; }

    /// <summary>The missing heights; null until the first block reveals the head's height.</summary>
    public (Height First, Height Last)? Gap => _lowest is { } lowest ? (above.Next, new Height(lowest.Number - 1)) : null;

    /// <summary>Follows parent links through the store. True on reaching the requester's height.</summary>
    public bool Walk(IBlockStore store)
    {
        while (_lowest != above.Next)
        {
            if (store.Find(Missing) is not { } block || block.Height <= above)
                return false;
            _newestFirst.Add(block.Id);
            (_lowest, LargestBytes) = (block.Height, Math.Max(LargestBytes, block.Size));
            Missing = block.Parent;
        }

        return true;
    }

    /// <summary>Removes the oldest remaining chunk and returns it newest first.</summary>
    public IReadOnlyList<BlockId> TakeChunk()
    {
        var first = Math.Max(0, _newestFirst.Count - ChunkBlocks);
        var chunk = _newestFirst.GetRange(first, _newestFirst.Count - first);
        _newestFirst.RemoveRange(first, chunk.Count);
        return chunk;
    }
}

using System.Buffers.Binary;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Snapshot priority, equal on all replicas. When writing outlasts the snapshot interval, replicas must skip the same snapshots, or none
/// gets a quorum. Rank r has probability 1/2^(r+1). A new snapshot aborts one in progress that has a lower rank.
/// </summary>
internal static class SnapshotRank
{
    /// <summary>The rank of the snapshot after a block: the number of trailing zero bits in the block's digest.</summary>
    public static int Of(BlockId block)
    {
        Span<byte> hash = stackalloc byte[Digest.Size];
        block.Hash.CopyTo(hash);
        return (int)ulong.TrailingZeroCount(BinaryPrimitives.ReadUInt64BigEndian(hash[^8..]));
    }

    /// <summary>Picks the snapshot to evict from an oldest-first list: the oldest of the lowest rank, but never the newest.</summary>
    public static T MinOf<T>(IEnumerable<T> snapshots, Func<T, BlockId> block) =>
        snapshots.SkipLast(1).MinBy(snapshot => Of(block(snapshot)))!;
}

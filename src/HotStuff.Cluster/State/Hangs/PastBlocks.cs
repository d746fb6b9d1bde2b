using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Tells the blocks that a node replays or catches up on from those whose clients wait for it. After a wrong guess, a client reads again.
/// </summary>
/// <param name="committedAtStart">The height of the store when the node started.</param>
/// <param name="time">The node's clock.</param>
internal sealed class PastBlocks(Height committedAtStart, TimeProvider time)
{
    // Twice the lag that a faulty leader can give the block time, and twice a typed client's default patience.
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private readonly long _started = time.GetTimestamp();

    public bool Contains(Block block) => block.Height <= committedAtStart
        || (time.GetUtcNow() - block.Time is { } age && (age > MaxAge || age > time.GetElapsedTime(_started)));
}

using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>A place in a chain's history: a height or a time. A block without a time is neither before nor after any time.</summary>
internal sealed record BlockBound(long? Height = null, DateTimeOffset? Time = null)
{
    public bool IsAfter(Block block) => block.Height.Number < Height || block.Time < Time;

    public bool IsBefore(Block block) => block.Height.Number > Height || block.Time > Time;
}

using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>The owners' choices for a <see cref="RestorePlan"/>.</summary>
internal sealed record RestoreOptions
{
    /// <summary>The last height to keep.</summary>
    public Height? ToHeight { get; init; }

    /// <summary>The last block time to keep.</summary>
    public DateTimeOffset? ToTime { get; init; }

    /// <summary>The copy whose state may be used if only retired keys certify it.</summary>
    public ChainCopy? Trusted { get; init; }

    /// <summary>Whether the salvage leaves out the changes of keys that are given up.</summary>
    public bool KeepsOldKeys { get; init; }

    public OwnKnowledge Own { get; init; } = new();

    public bool Keeps(Block block) => !(block.Height > ToHeight) && !(block.Time > ToTime);
}

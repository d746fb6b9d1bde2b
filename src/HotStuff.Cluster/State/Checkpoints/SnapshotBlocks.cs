using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Reads the block that is stored at the start of a snapshot.</summary>
internal static class SnapshotBlocks
{
    /// <summary>A snapshot's last executed block; null if the snapshot is missing, damaged or from another chain.</summary>
    public static Block? LastBlockOf(this ISnapshotStore snapshots, Digest snapshot, ProtocolLimits limits, ChainId chain)
    {
        using var contents = snapshots.Open(snapshot);
        try
        {
            return contents is null ? null : ReplicatedState.LastBlockOf(contents, limits, chain);
        }
        catch (InvalidDataException) when (contents!.IsBroken)
        {
            return null;
        }
    }
}

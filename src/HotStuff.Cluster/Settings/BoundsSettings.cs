namespace HotStuff.Cluster;

/// <summary>Memory limits.</summary>
/// <param name="MempoolCommands">Commands waiting to be proposed.</param>
/// <param name="MempoolBytes">Bytes of commands waiting to be proposed.</param>
/// <param name="UncommittedBlocks">Blocks that are not committed.</param>
public sealed record BoundsSettings(int MempoolCommands, long MempoolBytes, int UncommittedBlocks);

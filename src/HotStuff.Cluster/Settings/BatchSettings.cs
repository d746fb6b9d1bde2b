namespace HotStuff.Cluster;

/// <summary>Size limits of this replica's proposals, within the chain's limits.</summary>
/// <param name="MaxCommands">The most commands; <see cref="int.MaxValue"/> when not limited here.</param>
/// <param name="MaxBytes">The most payload bytes; <see cref="int.MaxValue"/> when not limited here.</param>
public sealed record BatchSettings(int MaxCommands, int MaxBytes);

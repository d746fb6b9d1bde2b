namespace HotStuff.Cluster;

/// <summary>Limits for fetching and serving blocks.</summary>
/// <param name="MaxResponseBytes">The most bytes of blocks in one answer; never more than <see cref="WireLimits.MaxBlocksBytes"/>.</param>
/// <param name="RequestTimeout">The wait before asking another replica.</param>
/// <param name="MaxBlocks">Limit of blocks in one fetch.</param>
/// <param name="ParallelRequests">Limit of concurrent range or snapshot requests.</param>
public sealed record SyncSettings(int MaxResponseBytes, TimeSpan RequestTimeout, int MaxBlocks, int ParallelRequests = 4);

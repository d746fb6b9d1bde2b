namespace HotStuff.Typed;

/// <summary>A response of the host's own replica, and how recent it is. A web API can return it.</summary>
/// <param name="Answer">The response.</param>
/// <param name="Height">The last block that the response reflects.</param>
/// <param name="Time">That block's time; null before the first block. An idle chain has no blocks, so an old time can be current.</param>
/// <param name="IsFollowing">
/// Whether the replica is connected to the validators and has caught up. If not, the chain may have any number of later blocks.
/// </param>
public sealed record WithRecency<TAnswer>(TAnswer Answer, long Height, DateTimeOffset? Time, bool IsFollowing);

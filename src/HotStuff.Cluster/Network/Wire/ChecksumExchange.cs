using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>Requests the checksums of some blocks, and answers the peer's last request. Either part may be empty.</summary>
/// <param name="WantedFrom">The height of the first block requested.</param>
/// <param name="WantedCount">The number of blocks requested.</param>
/// <param name="First">The height of the first checksum.</param>
/// <param name="Checksums">The sender's unverifiable claims about consecutive blocks.</param>
internal sealed record ChecksumExchange(long WantedFrom, int WantedCount, long First, IReadOnlyList<BlockChecksum> Checksums)
{
    public const int MaxChecksums = 4096;
}

/// <summary>A checksum of a block's id, and one of what executing the block produced.</summary>
internal readonly record struct BlockChecksum(uint Block, uint Outcome)
{
    /// <summary>Whether the same block had different outcomes. After a salvage, replicas may have other blocks at a height.</summary>
    public bool Contradicts(BlockChecksum other) => Block == other.Block && Outcome != other.Outcome;
}

/// <summary>A <see cref="ChecksumExchange"/> from a peer.</summary>
internal sealed record ChecksumFrame(UInt128 Token, ReplicaId From, ChecksumExchange Message) : TokenMessage(Token, From);

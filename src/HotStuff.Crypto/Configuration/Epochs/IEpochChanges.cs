using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Validates epoch changes. Stateless, so all replicas reach the same decision.</summary>
internal interface IEpochChanges
{
    /// <summary>Whether the change is valid and approved by quorums of both epochs. Never throws on peer input.</summary>
    bool IsApproved(CommandBatch change);
}

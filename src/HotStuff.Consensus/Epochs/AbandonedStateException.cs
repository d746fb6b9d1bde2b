namespace HotStuff.Consensus;

/// <summary>
/// The chain dropped blocks that this replica executed, through a <see cref="Salvage"/> or more than f Byzantine replicas.
/// </summary>
internal sealed class AbandonedStateException : HotStuffException
{
    internal AbandonedStateException(Height executed, Epoch ended)
        : base(
            $"this replica has executed height {executed.Number}, but the others ended epoch {ended.Number} without that block, "
            + "so the replica has blocks that the chain has abandoned. "
            + "Move its data directory away and keep it, because it may be their only copy. Then start the replica again")
    {
    }
}

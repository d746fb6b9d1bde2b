using System.ComponentModel;

namespace HotStuff.Consensus;

/// <summary>
/// The chain dropped blocks that this replica executed, through a <see cref="Salvage"/> or more than f Byzantine replicas.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AbandonedStateException : HotStuffException
{
    internal AbandonedStateException(Height executed, Epoch ended)
        : base(
            $"this replica has executed height {executed.Number}, but the others ended epoch {ended.Number} without that block, "
            + "so the replica has blocks that the chain has abandoned. "
            + "Copy its data directory if you want to inspect them, remove the directory, and start the replica again")
    {
    }
}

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
            $"this replica has executed height {executed.Number}, and the others ended epoch {ended.Number} without it: "
            + "what it has beyond them is lost to the chain. "
            + "Keep a copy of its data directory if you need to look at that, remove the directory, and start the replica again")
    {
    }
}

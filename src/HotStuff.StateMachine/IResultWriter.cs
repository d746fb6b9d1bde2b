using System.Buffers;

namespace HotStuff.StateMachine;

/// <summary>
/// The bounded writer that <see cref="IStateMachine"/> receives for every command in a block. Check <see cref="Room"/> before a large read,
/// to avoid wasted work.
/// </summary>
public interface IResultWriter : IBufferWriter<byte>
{
    /// <summary>
    /// Maximum result length in bytes, identical on all replicas. A longer result becomes <see cref="CommandStatus.ResultForgotten"/>.
    /// </summary>
    int Room { get; }

    /// <summary>Reports that the result exceeds <see cref="Room"/>, instead of writing it.</summary>
    void GiveUp();
}

using System.Buffers;

namespace HotStuff.StateMachine;

/// <summary>
/// A point-in-time snapshot, written in pieces between commands (<see cref="IStateMachine.BeginSnapshot"/>). Calls come from the thread
/// that applies commands. It is disposed when complete or abandoned.
/// </summary>
public interface IStateSnapshot : IDisposable
{
    /// <summary>Writes about <paramref name="bytes"/> more bytes, so that commands wait only briefly. False after the last piece.</summary>
    bool WriteNext(IBufferWriter<byte> destination, int bytes);
}

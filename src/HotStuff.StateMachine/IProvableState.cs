namespace HotStuff.StateMachine;

/// <summary>
/// Optional companion of <see cref="IStateMachine"/> for keyed state. It lets replicas give clients and third parties a proof of an entry
/// in their last checkpoint, without ordering a command.
/// </summary>
public interface IProvableState
{
    /// <summary>Reads a snapshot's entries. It runs concurrently with commands, so it must use only the stream.</summary>
    /// <param name="snapshot">Output of <see cref="IStateMachine.Snapshot"/>, from its start or from the start of an entry.</param>
    /// <param name="isWhole">Whether the stream is at the snapshot's start.</param>
    /// <returns>
    /// Each entry once, in ascending byte order of keys. The caller may stop early. The caller retains entries, so do not reuse their
    /// buffers.
    /// </returns>
    /// <exception cref="InvalidDataException">
    /// The snapshot is invalid or unreadable. After any exception, replicas continue without proofs for this checkpoint.
    /// </exception>
    IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole);
}

/// <summary>An entry in a snapshot.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="End">Offset of the next entry in the stream.</param>
public readonly record struct SnapshotEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, long End);

using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>The application's replicated state machine. Calls come from one thread at a time.</summary>
/// <remarks>
/// Every replica applies the same commands in the same order, so all members must depend only on the state and their arguments. Take time
/// and randomness only from the context. Do not use files, hash table iteration order or machine-dependent floating point.
/// </remarks>
public interface IStateMachine
{
    /// <summary>The latest version of the rules that this implementation supports, at least 1.</summary>
    /// <remarks>
    /// Each command's context has the active version. Operators raise it for all replicas at one height, once enough support it.
    /// </remarks>
    int LatestVersion => 1;

    /// <summary>Applies one command and writes its result.</summary>
    /// <remarks>
    /// Commands are untrusted: answer malformed ones with your own error result. An exception stops every replica at the same command. A
    /// client's concurrent commands arrive in any order, identical on all replicas. To order them, the client awaits each result.
    /// </remarks>
    /// <param name="context">Height, time, client and other agreed metadata.</param>
    /// <param name="command">Valid only during the call.</param>
    /// <param name="result">Receives the result, which may be empty.</param>
    void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) => Apply(command, result);

    /// <summary>Applies one command without its context, under the same rules. Implement one of the two overloads.</summary>
    /// <param name="command">Valid only during the call.</param>
    /// <param name="result">Receives the result, which may be empty.</param>
    void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
        throw new NotSupportedException($"{GetType().Name} implements none of IStateMachine's two Apply methods.");

    /// <summary>Answers a query from the current state, which it must not change.</summary>
    /// <remarks>
    /// Answer malformed queries with an error result. An exception fails only the query; the node counts it and continues.
    /// </remarks>
    void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result);

    /// <summary>Returns the reason to deny a request, or null to allow it. Called only on chains with authorities.</summary>
    /// <remarks>
    /// It must depend only on its arguments. By default, commands need the write right, queries need the read right, and the scope is
    /// ignored. The reason ends the client's error message. For commands it is replicated state, so rewording it requires a new state
    /// machine version.
    /// </remarks>
    /// <param name="grant">The client's currently valid grant.</param>
    /// <param name="command">The command or query, possibly malformed.</param>
    /// <param name="isQuery">Whether it is a query.</param>
    string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery) => grant.WhyLacksRight(isQuery);

    /// <summary>Writes the whole state. Equal states must write equal bytes.</summary>
    void Snapshot(IBufferWriter<byte> destination);

    /// <summary>Begins an incremental snapshot. Commands applied between its pieces must not affect it.</summary>
    /// <remarks>
    /// The default copies everything into memory, blocking execution. For a large state override it, or use a
    /// <see cref="StoredStateMachine"/>.
    /// </remarks>
    /// <returns>The bytes that <see cref="Snapshot"/> would write now.</returns>
    IStateSnapshot BeginSnapshot() => new WrittenSnapshot(Snapshot);

    /// <summary>Replaces the state by one that <see cref="Snapshot"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid. The state must stay unchanged.</exception>
    void Restore(ReadOnlySpan<byte> snapshot);

    /// <summary>
    /// Replaces the state by a <see cref="Snapshot"/>, reading the stream to its end. The default buffers it in memory, up to 2 GB.
    /// </summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable. The state must stay unchanged.</exception>
    void Restore(Stream snapshot) => Restore(WrittenSnapshot.ReadToEnd(snapshot).Span);

    /// <summary>Returns a digest that is equal exactly for equal states. The default hashes the snapshot.</summary>
    Digest Digest() => SnapshotDigest.Of(Snapshot);
}

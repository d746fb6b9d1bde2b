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
    /// Each command's context holds the active version. Operators raise it for all replicas at the same height, once enough replicas
    /// support the new version.
    /// </remarks>
    int LatestVersion => 1;

    /// <summary>
    /// The name by which chains and data directories reject other programs: 1 to 32 lower-case letters, digits, dots and hyphens.
    /// By default it comes from the class, as in <c>auction-house</c>. A chain keeps it, so a renamed class must return its first name.
    /// </summary>
    /// <remarks>A state machine that wraps another returns the other's name.</remarks>
    string StateMachineName => MachineNames.Of(GetType());

    /// <summary>Applies one command and writes its result.</summary>
    /// <remarks>
    /// Commands are untrusted: respond to malformed ones with your own error result. An exception stops every replica at the same command.
    /// A client's concurrent commands arrive in an arbitrary order, which is the same on all replicas. To enforce an order, the client
    /// awaits each result.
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

    /// <summary>Answers a query whose result depends on the client. By default it calls the overload without a context.</summary>
    /// <remarks>A state machine that wraps another must forward this overload, or the other does not learn who asks.</remarks>
    void Query(in QueryContext context, ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Query(query, result);

    /// <summary>Returns the reason to deny a request, or null to allow it. Called only on chains with authorities.</summary>
    /// <remarks>
    /// The result must depend only on the arguments. By default, commands need the write right, queries need the read right, and the scope
    /// is ignored. The reason is appended to the client's error message. For commands, the reason is replicated state, so rewording it
    /// requires a new state machine version.
    /// </remarks>
    /// <param name="grant">The client's currently valid grant.</param>
    /// <param name="command">The command or query, possibly malformed.</param>
    /// <param name="isQuery">Whether it is a query.</param>
    string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery) => grant.WhyLacksRight(isQuery);

    /// <summary>Writes the whole state. Equal states must write equal bytes.</summary>
    void Snapshot(IBufferWriter<byte> destination);

    /// <summary>Starts a snapshot that is written in pieces. Commands applied between the pieces must not affect it.</summary>
    /// <remarks>
    /// The default copies everything into memory, which blocks execution. For a large state, override this method or use a
    /// <see cref="StoredStateMachine"/>.
    /// </remarks>
    /// <returns>The bytes that <see cref="Snapshot"/> would write now.</returns>
    IStateSnapshot BeginSnapshot() => new WrittenSnapshot(Snapshot);

    /// <summary>Replaces the state with one that <see cref="Snapshot"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid. The state must stay unchanged.</exception>
    void Restore(ReadOnlySpan<byte> snapshot);

    /// <summary>
    /// Replaces the state with a <see cref="Snapshot"/>, reading the stream to its end. The default buffers the stream in memory, up to 2
    /// GB.
    /// </summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable. The state must stay unchanged.</exception>
    void Restore(Stream snapshot) => Restore(WrittenSnapshot.ReadToEnd(snapshot).Span);

    /// <summary>Returns a digest that is equal exactly for equal states. The default hashes the snapshot.</summary>
    Digest Digest() => SnapshotDigest.Of(Snapshot);
}

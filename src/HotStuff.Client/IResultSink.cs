using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Outcome of one command of <see cref="HotStuffClient.SubmitManyAsync"/>.</summary>
/// <param name="Sequence">The command's sequence number.</param>
/// <param name="Tag">The caller's tag, such as a scheduled send time.</param>
/// <param name="Index">The command's zero-based position in the call.</param>
/// <param name="Status">Valid if <paramref name="Failure"/> is <see cref="ClientFailure.None"/>.</param>
/// <param name="Result">
/// The state machine's result, or the UTF-8 reason for <see cref="ClientFailure.Denied"/>. It may be retained, which keeps the reply's
/// buffer alive.
/// </param>
/// <param name="Failure">Why there is no result, or <see cref="ClientFailure.None"/>.</param>
public readonly record struct CommandOutcome(
    long Sequence,
    long Tag,
    int Index,
    CommandStatus Status,
    ReadOnlyMemory<byte> Result,
    ClientFailure Failure);

/// <summary>Receiver of batches of command outcomes.</summary>
public interface IResultSink
{
    /// <summary>Receives exactly one outcome per command. It may submit further commands.</summary>
    /// <remarks>
    /// The client calls it on its own threads, one call at a time, so it must be quick. It must not throw: the client does not handle the
    /// exception.
    /// </remarks>
    void OnResults(ReadOnlySpan<CommandOutcome> outcomes);
}

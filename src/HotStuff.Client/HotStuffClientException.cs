namespace HotStuff.Client;

/// <summary>Reason for a failed request.</summary>
public enum ClientFailure
{
    /// <summary>Nothing failed.</summary>
    None = 0,

    /// <summary>Fewer than f+1 replicas answer.</summary>
    NoQuorumReachable,

    /// <summary>The replicas have another genesis file, or prove two conflicting histories.</summary>
    WrongChain,

    /// <summary>The replicas speak another version of the client protocol.</summary>
    WrongVersion,

    /// <summary>A command is longer than the chain allows. It was not sent.</summary>
    CommandTooLarge,

    /// <summary>The replicas were overloaded until the timeout. The command may still execute.</summary>
    Overloaded,

    /// <summary>No f+1 matching answers arrived in time, or the answers differ. A command may still execute.</summary>
    TimedOut,

    /// <summary>
    /// The session has ended: the replicas evicted it, or f+1 of them rejected one of its batches. The command may have executed, or may
    /// still execute. With signed commands the client starts a new session itself; otherwise, connect again.
    /// </summary>
    SessionExpired,

    /// <summary>The command was rejected and not executed.</summary>
    /// <remarks><see cref="HotStuffClient"/> cannot know this about a sent command, and reports <see cref="SessionExpired"/>.</remarks>
    Rejected,

    /// <summary>The caller canceled before the command was sent. It was not executed.</summary>
    Canceled,

    /// <summary>The client was disposed. Commands in flight may still execute.</summary>
    Closed,

    /// <summary>The command was not executed: another user of the session key took its sequence number.</summary>
    SequenceNumberTaken,

    /// <summary>
    /// f+1 replicas executed another command instead. Either the session key has another user, or more than f replicas lie.
    /// </summary>
    OtherCommandExecuted,

    /// <summary>The replicas' state machines failed to answer a query.</summary>
    QueryFailed,

    /// <summary>The command was executed, but its result was evicted or is too long to send.</summary>
    ResultForgotten,

    /// <summary>The client lacks the rights (<see cref="Consensus.ProtocolLimits.Authorities"/>). The request was not executed.</summary>
    Denied,

    /// <summary>No proof is available, for example with unsigned commands or without replicas. The command was not executed.</summary>
    NoProof,

    /// <summary>No checkpoint exists yet to prove a value. Retry later.</summary>
    NoCheckpoint,

    /// <summary>The answer to a query exceeds 16 MiB. Ask for less.</summary>
    AnswerTooLarge,

    /// <summary>
    /// The host's own replica cannot answer: it is catching up, has diverged, or is no longer an observer. The message says which.
    /// </summary>
    ReplicaUnavailable,
}

/// <summary>A failed request, with a one-line message.</summary>
public sealed class HotStuffClientException : HotStuffException
{
    /// <summary>Creates the exception.</summary>
    public HotStuffClientException(ClientFailure reason, string message)
        : base(message) => (Reason, MayHaveRun) = (reason, MayHaveRunAfter(reason));

    /// <summary>Creates the exception with its cause.</summary>
    public HotStuffClientException(ClientFailure reason, string message, Exception innerException)
        : base(message, innerException) => (Reason, MayHaveRun) = (reason, MayHaveRunAfter(reason));

    /// <summary>Reason for the failure.</summary>
    public ClientFailure Reason { get; }

    /// <summary>Whether the command has run or may still run. If false, it never will, and sending it again is safe.</summary>
    public bool MayHaveRun { get; internal init; }

    /// <summary>Whether all replicas responded, but no f+1 results matched. Sending the command again cannot help.</summary>
    internal bool ResultsDiffer { get; init; }

    /// <summary>The replicas' result for a denied request; null for another failure.</summary>
    internal string? Denial { get; init; }

    private static bool MayHaveRunAfter(ClientFailure reason) => reason is ClientFailure.TimedOut or ClientFailure.Overloaded
        or ClientFailure.Closed or ClientFailure.SessionExpired or ClientFailure.ResultForgotten;
}

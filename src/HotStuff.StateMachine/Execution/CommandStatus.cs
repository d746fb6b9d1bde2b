namespace HotStuff.StateMachine;

/// <summary>Outcome of a command.</summary>
public enum CommandStatus : byte
{
    /// <summary>Executed, now or earlier. Duplicates get the same result.</summary>
    Executed = 0,

    /// <summary>
    /// Executed exactly once, but the result is no longer available. The command is a full window or more behind the client's highest
    /// executed command, or its result did not fit in the <see cref="ClientTable"/>.
    /// </summary>
    ResultForgotten = 1,

    /// <summary>Not executed: its sequence number lies beyond the window that starts at the client's first unexecuted command.</summary>
    OutsideWindow = 2,

    /// <summary>
    /// Not executed now: the <see cref="ClientTable"/> has evicted the session and never reopens it. An earlier attempt may have executed.
    /// </summary>
    SessionExpired = 3,

    /// <summary>Not executed: another command ran under this sequence number.</summary>
    NumberTaken = 4,

    /// <summary>
    /// Never executed under this number: the client lacks the rights (<see cref="Consensus.ProtocolLimits.Authorities"/>). The result is
    /// the reason, in UTF-8.
    /// </summary>
    Denied = 5,
}

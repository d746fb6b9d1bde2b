namespace HotStuff.StateMachine;

/// <summary>How a command or query ended.</summary>
internal enum RequestOutcome
{
    Ok,
    Refused,
    Denied,
    Failed,
    NotUnderstood,
    TooLate,
    RequestReused,
    NoRoom,
    Migrating,

    /// <summary>A retry got the stored response.</summary>
    Repeated,
}

/// <summary>A timer whose last run has failed.</summary>
/// <param name="Name">The name of its command.</param>
/// <param name="Failures">How often it has run; null if the chain's typed format has no retries.</param>
internal sealed record FailedTimer(string Name, int? Failures);

/// <summary>Labels a state machine's requests for metrics and traces. The names are fixed, so a client cannot create one.</summary>
internal interface IRequestLabels
{
    /// <summary>The name of the state machine.</summary>
    string Service { get; }

    IReadOnlyList<string> Names { get; }

    OperationPeaks Operations { get; }

    /// <summary>Called with the index of the name and the outcome after each timer, which is no client's request.</summary>
    Action<int, RequestOutcome>? TimerRan { get; set; }

    /// <summary>The oldest timer that is failing; null if there is none. Any thread may read it.</summary>
    FailedTimer? FailedTimer { get; }

    /// <summary>The index in <see cref="Names"/>, for any bytes.</summary>
    int IndexOf(ReadOnlySpan<byte> request);

    RequestOutcome OutcomeOf(ReadOnlySpan<byte> result);
}

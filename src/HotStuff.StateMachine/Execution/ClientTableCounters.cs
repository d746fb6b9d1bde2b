namespace HotStuff.StateMachine;

/// <summary>Monitoring counters of a <see cref="ClientTable"/> since process start. Not replicated.</summary>
internal sealed class ClientTableCounters
{
    /// <summary>Commands executed.</summary>
    public long CommandsExecuted { get; internal set; }

    /// <summary>Duplicate commands skipped.</summary>
    public long DuplicatesSuppressed { get; internal set; }

    /// <summary>Commands rejected for lying beyond the client window.</summary>
    public long OutsideWindow { get; internal set; }

    /// <summary>Commands rejected for an expired session.</summary>
    public long SessionExpired { get; internal set; }

    /// <summary>Sessions evicted to stay within the session limit.</summary>
    public long SessionsEvicted { get; internal set; }
}

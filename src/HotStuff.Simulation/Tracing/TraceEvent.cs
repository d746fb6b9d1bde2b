namespace HotStuff.Simulation;

/// <summary>Kinds of trace events.</summary>
internal enum TraceKind
{
    /// <summary>A message arrives.</summary>
    Message,

    /// <summary>A message is lost.</summary>
    Lost,

    /// <summary>A replica writes its record and fsyncs.</summary>
    Persist,

    /// <summary>A replica enters a view.</summary>
    View,

    /// <summary>A replica commits blocks.</summary>
    Commit,

    /// <summary>A timer expires.</summary>
    Timer,

    /// <summary>A replica stops.</summary>
    Crash,

    /// <summary>A replica starts.</summary>
    Start,

    /// <summary>A client submits or completes a command.</summary>
    Client,

    /// <summary>A global event: fault, GST or violation.</summary>
    Note,
}

/// <summary>One event of a run.</summary>
/// <param name="At">Time since the start.</param>
/// <param name="Kind">The event kind.</param>
/// <param name="From">The affected or sending replica, or -1.</param>
/// <param name="To">The receiver, or -1.</param>
/// <param name="Text">The label.</param>
internal sealed record TraceEvent(TimeSpan At, TraceKind Kind, int From, int To, string Text);

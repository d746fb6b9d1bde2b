namespace HotStuff.StateStore;

/// <summary>Throttles the checkpoint thread while commands are arriving, to leave most CPU time and disk bandwidth to them.</summary>
/// <remarks>
/// With a lower thread priority instead, a checkpoint would never finish on a busy machine, and no blocks would be pruned.
/// </remarks>
internal sealed class CheckpointPace(TimeProvider time, Action<TimeSpan> rest)
{
    // The thread sleeps three times as long as it has worked.
    private const int SleepFactor = 3;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(2);

    // Caps the pause: a longer step was blocked on something else.
    private static readonly TimeSpan MaxSlice = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(1);

    private long _lastCommand;
    private long _began;

    /// <summary>Notes that commands were executed. Thread-safe.</summary>
    public void NoteCommands() => Volatile.Write(ref _lastCommand, time.GetTimestamp());

    /// <summary>Call it between small pieces of work, on the checkpoint thread.</summary>
    public void Step()
    {
        var worked = time.GetElapsedTime(_began);
        if (worked < Slice)
            return;
        if (Volatile.Read(ref _lastCommand) is not 0 and var last && time.GetElapsedTime(last) < Idle)
            rest(SleepFactor * (worked < MaxSlice ? worked : MaxSlice));
        _began = time.GetTimestamp();
    }
}

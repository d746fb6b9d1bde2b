using Akka.Dispatch;

namespace HotStuff.Cluster;

/// <summary>Actor turns that a reader thread runs itself to avoid wake-ups; see <see cref="ReaderRunsExecutor"/>.</summary>
internal static class ReaderTurns
{
    /// <summary>Enough turns to answer a message. The pool runs the rest, so a busy actor cannot stall a connection.</summary>
    private const int Most = 8;

    [ThreadStatic]
    private static Queue<IRunnable>? _turns;

    [ThreadStatic]
    private static bool _isReading;

    public static void Run(Action handOn)
    {
        _isReading = true;
        try
        {
            handOn();
            for (var taken = 0; taken < Most && _turns is { } turns && turns.TryDequeue(out var turn); taken++)
                turn.Run();
        }
        finally
        {
            _isReading = false;
            while (_turns is { } turns && turns.TryDequeue(out var turn))
                ThreadPool.UnsafeQueueUserWorkItem(turn, preferLocal: false);
        }
    }

    public static bool TryTake(IRunnable turn)
    {
        if (!_isReading)
            return false;
        (_turns ??= new Queue<IRunnable>()).Enqueue(turn);
        return true;
    }
}

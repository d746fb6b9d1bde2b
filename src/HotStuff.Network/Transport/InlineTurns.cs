using Akka.Dispatch;

namespace HotStuff.Network;

/// <summary>
/// Actor turns that a thread runs itself to avoid wake-ups; see <see cref="ReaderRunsExecutor"/> and <see cref="CallerRunsExecutor"/>.
/// </summary>
internal sealed class InlineTurns(int maxTurns)
{
    /// <summary>Enough turns to answer a message. The pool runs the rest, so a busy actor cannot stall a connection.</summary>
    private const int MaxReaderTurns = 8;

    [ThreadStatic]
    private static InlineTurns? _ofReader;

    [ThreadStatic]
    private static InlineTurns? _ofCaller;

    private readonly Queue<IRunnable> _waiting = new();
    private bool _isRunning;

    /// <summary>Delivers received messages, then runs the turns that follow from them.</summary>
    public static void Read(Action deliver) => (_ofReader ??= new InlineTurns(MaxReaderTurns)).Run(deliver);

    public static void RunOnReader(IRunnable turn)
    {
        if (_ofReader is { _isRunning: true } reader)
            reader._waiting.Enqueue(turn);
        else
            ThreadPool.UnsafeQueueUserWorkItem(turn, preferLocal: false);
    }

    public static void RunOnCaller(IRunnable turn)
    {
        var caller = _ofCaller ??= new InlineTurns(int.MaxValue);
        caller._waiting.Enqueue(turn);
        if (!caller._isRunning)
            caller.Run(first: null);
    }

    private void Run(Action? first)
    {
        _isRunning = true;
        try
        {
            first?.Invoke();
            for (var taken = 0; taken < maxTurns && _waiting.TryDequeue(out var turn); taken++)
                turn.Run();
        }
        finally
        {
            _isRunning = false;
            // Queued turns must still run, also after an unexpected exception.
            while (_waiting.TryDequeue(out var turn))
                ThreadPool.UnsafeQueueUserWorkItem(turn, preferLocal: false);
        }
    }

    public sealed class Executor(string id, Action<IRunnable> execute) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => execute(run);

        public override void Shutdown()
        {
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Dispatch;

namespace HotStuff.Network;

/// <summary>
/// Actor runs that the current thread executes itself to avoid wake-ups; see <see cref="ReaderRunsExecutor"/>,
/// <see cref="PoolRunsExecutor"/> and <see cref="CallerRunsExecutor"/>.
/// </summary>
internal sealed class InlineRuns(int maxRuns)
{
    /// <summary>Enough actor runs to answer a message. The pool runs the rest, so a busy actor cannot stall a connection.</summary>
    private const int MaxReaderRuns = 12;

    [ThreadStatic]
    private static InlineRuns? _ofReader;

    [ThreadStatic]
    private static InlineRuns? _ofCaller;

    private readonly Queue<IRunnable> _waiting = new();
    private readonly Queue<IRunnable> _last = new();
    private bool _isRunning;
    private bool _takesLast;

    /// <summary>Delivers received messages, then executes the actor runs that they trigger.</summary>
    public static void Read(Action deliver) => (_ofReader ??= new InlineRuns(MaxReaderRuns)).Run(deliver);

    public static void RunOnReader(IRunnable run)
    {
        if (_ofReader is { _isRunning: true } reader)
            reader._waiting.Enqueue(run);
        else
            HostRuntime.Default.Queue(run);
    }

    /// <summary>
    /// Sends a message that may block its actor briefly. A reader thread runs that actor last, so it does not delay the others.
    /// </summary>
    public static void TellLast(IActorRef actor, object message)
    {
        var reader = _ofReader is { _isRunning: true } running ? running : null;
        reader?._takesLast = true;
        actor.Tell(message);
        reader?._takesLast = false;
    }

    public static void RunOnPoolOrLast(IRunnable run)
    {
        if (_ofReader is { _takesLast: true } reader)
            reader._last.Enqueue(run);
        else
            BlockingWork.Shared.Queue(run);
    }

    public static void RunOnCaller(IRunnable run)
    {
        var caller = _ofCaller ??= new InlineRuns(int.MaxValue);
        caller._waiting.Enqueue(run);
        if (!caller._isRunning)
            caller.Run(first: null);
    }

    private void Run(Action? first)
    {
        _isRunning = true;
        try
        {
            first?.Invoke();
            for (var taken = 0; taken < maxRuns && TryTake(out var run); taken++)
                run.Run();
        }
        finally
        {
            _isRunning = false;
            // Queued actor runs must still execute, even after an unexpected exception.
            while (_waiting.TryDequeue(out var run))
                HostRuntime.Default.Queue(run);
            while (_last.TryDequeue(out var run))
                BlockingWork.Shared.Queue(run);
        }
    }

    private bool TryTake([NotNullWhen(true)] out IRunnable? run) => _waiting.TryDequeue(out run) || _last.TryDequeue(out run);

    public sealed class Executor(string id, Action<IRunnable> execute) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => execute(run);

        public override void Shutdown()
        {
        }
    }
}

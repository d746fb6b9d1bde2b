using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;

namespace HotStuff;

/// <summary>
/// Runs work that may block, without ever taking the thread pool's last thread. The pool belongs to the host: on one core it has a single
/// thread, and needs half a second or more to add another, while all timers and sockets of the process wait. Thread-safe.
/// </summary>
/// <remarks>
/// The pool comes first, because its threads are often awake already. The rest runs on extra threads, which are kept for reuse. Callers
/// must bound their concurrent work, as an actor's mailbox does.
/// </remarks>
/// <param name="poolThreads">The number of threads that the pool provides without delay.</param>
internal sealed class BlockingWork(Func<int> poolThreads)
{
    [ThreadStatic]
    private static IThreadPoolWorkItem? _running;

    [ThreadStatic]
    private static bool _runsAgain;

    private readonly ConcurrentStack<ThreadWorker> _idle = new();
    private int _onPool;

    /// <summary>The instance for all replicas of this process, since they share one pool.</summary>
    public static BlockingWork Shared { get; } = new(() =>
    {
        ThreadPool.GetMinThreads(out var workers, out _);
        return workers;
    });

    public void Queue(IThreadPoolWorkItem work)
    {
        // A mailbox with more messages queues itself before its run returns. It would count twice, and change threads for each message.
        if (work == _running && !_runsAgain)
        {
            _runsAgain = true;
            return;
        }

        if (Interlocked.Increment(ref _onPool) < poolThreads())
        {
            ThreadPool.UnsafeQueueUserWorkItem(static job => job.Owner.RunOnPool(job.Work), (Owner: this, Work: work), preferLocal: false);
            return;
        }

        Interlocked.Decrement(ref _onPool);
        QueueOnExtraThread(work);
    }

    private static void Run(IThreadPoolWorkItem work)
    {
        _running = work;
        do
        {
            _runsAgain = false;
            work.Execute();
        }
        while (_runsAgain);
        _running = null;
    }

    private void RunOnPool(IThreadPoolWorkItem work)
    {
        Run(work);
        Interlocked.Decrement(ref _onPool);
    }

    private void QueueOnExtraThread(IThreadPoolWorkItem work)
    {
        // As on the pool, an exception ends the process, and the caller's async-local values do not reach the thread.
        var worker = _idle.TryPop(out var idle) ? idle : new ThreadWorker("blocking work", ExceptionDispatchInfo.Throw);
        using var suppressed = ExecutionContext.SuppressFlow();
        worker.Run(() =>
        {
            Run(work);
            _idle.Push(worker);
        });
    }
}

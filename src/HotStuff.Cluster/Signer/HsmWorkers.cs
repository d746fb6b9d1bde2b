using System.Collections.Concurrent;

namespace HotStuff.Signer;

/// <summary>
/// Runs the token operations that clients can cause. A token may take milliseconds for each, and votes must not wait behind them.
/// </summary>
internal sealed class HsmWorkers : IDisposable
{
    internal const int Threads = 4;

    private readonly BlockingCollection<Action> _work = new(SigningQueue.MaxWaiting);
    private readonly List<Thread> _threads = [];

    /// <summary>Blocks while the queue is full. Not thread-safe.</summary>
    public void Run(Action work)
    {
        if (_threads.Count < Threads)
        {
            _threads.Add(new Thread(Work) { IsBackground = true, Name = "token worker" });
            _threads[^1].Start();
        }

        _work.Add(work);
    }

    /// <summary>Drops the work that has not started.</summary>
    public void Dispose()
    {
        _work.CompleteAdding();
        foreach (var thread in _threads)
            thread.Join();
        _work.Dispose();
    }

    private void Work()
    {
        while (_work.TryTake(out var work, Timeout.Infinite) && !_work.IsAddingCompleted)
            work();
    }
}

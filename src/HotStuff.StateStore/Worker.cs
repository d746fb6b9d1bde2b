namespace HotStuff.StateStore;

/// <summary>A thread that runs jobs in order. It sleeps without spinning, and starts with its first job.</summary>
/// <param name="name">The thread's name; null to run each job synchronously on the caller's thread, as seeded tests need.</param>
/// <param name="failed">Receives a job's exception. Later jobs still run.</param>
internal sealed class Worker(string? name, Action<Exception> failed) : IDisposable
{
    private readonly Queue<Action> _jobs = new();
    private Thread? _thread;
    private bool _isEnding;

    /// <summary>Jobs that are queued or running.</summary>
    public int Count
    {
        get
        {
            lock (_jobs)
                return _jobs.Count;
        }
    }

    /// <summary>Jobs submitted after <see cref="Dispose"/> are dropped.</summary>
    public void Run(Action job)
    {
        if (name is null)
        {
            Try(job);
            return;
        }

        lock (_jobs)
        {
            if (_isEnding)
                return;
            _jobs.Enqueue(job);
            Monitor.PulseAll(_jobs);
            if (_thread is not null)
                return;
            _thread = new Thread(Work) { Name = name, IsBackground = true };
            _thread.Start();
        }
    }

    /// <summary>Blocks until at most the given number of jobs are left.</summary>
    public void WaitFor(int left)
    {
        lock (_jobs)
        {
            while (_jobs.Count > left)
                Monitor.Wait(_jobs);
        }
    }

    /// <summary>Finishes the queued jobs and stops the thread.</summary>
    public void Dispose()
    {
        lock (_jobs)
        {
            _isEnding = true;
            Monitor.PulseAll(_jobs);
        }

        _thread?.Join();
    }

    private void Work()
    {
        while (Next() is { } job)
        {
            Try(job);
            lock (_jobs)
            {
                _jobs.Dequeue();
                Monitor.PulseAll(_jobs);
            }
        }
    }

    private Action? Next()
    {
        lock (_jobs)
        {
            while (_jobs.Count == 0 && !_isEnding)
                Monitor.Wait(_jobs);
            return _jobs.TryPeek(out var job) ? job : null;
        }
    }

    private void Try(Action job)
    {
        try
        {
            job();
        }
        catch (Exception exception)
        {
            failed(exception);
        }
    }
}

namespace HotStuff;

/// <summary>A worker whose thread sleeps without spinning, and starts with its first job.</summary>
internal sealed class ThreadWorker(string name, Action<Exception> failed) : IWorker
{
    private readonly Queue<Action> _jobs = new();
    private Thread? _thread;
    private bool _isEnding;

    public int Count
    {
        get
        {
            lock (_jobs)
                return _jobs.Count;
        }
    }

    public void Run(Action job)
    {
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

    public void WaitFor(int left)
    {
        lock (_jobs)
        {
            while (_jobs.Count > left)
                Monitor.Wait(_jobs);
        }
    }

    public void WaitFor(Task task) => Task.WaitAny([task], CancellationToken.None);

    public void Sleep(TimeSpan duration) => Thread.Sleep(duration);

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

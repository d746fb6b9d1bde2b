namespace HotStuff;

/// <summary>A background thread that runs jobs in order. Disposal finishes the queued jobs, and later jobs are dropped.</summary>
internal interface IWorker : IDisposable
{
    /// <summary>Jobs that are queued or running.</summary>
    int Count { get; }

    void Run(Action job);

    /// <summary>Blocks until at most the given number of jobs are left.</summary>
    void WaitFor(int left);

    /// <summary>Blocks until one of the jobs has completed the task. Does not throw the task's exception.</summary>
    void WaitFor(Task task);

    /// <summary>Sleeps. Only the worker's own jobs may call this.</summary>
    void Sleep(TimeSpan duration);
}
